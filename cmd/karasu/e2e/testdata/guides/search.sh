personal acme
block karasu search start
karasu search report --job orders --config 6xc7i.2xlarge --runtime 20m40s
block karasu recommend
