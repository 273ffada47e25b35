personal acme
karasu import spark scripts/sparklogs/simulated
block karasu predict --job
block karasu predict sweep

# These need C3O's measurements, which the repository does not have.
skip karasu predict --framework spark
skip cat own.csv
