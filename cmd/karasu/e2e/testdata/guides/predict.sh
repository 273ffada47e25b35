personal acme
karasu import spark scripts/sparklogs/simulated
block karasu predict --job
block karasu predict sweep

# This needs C3O's measurements, which the repository does not have.
skip karasu predict --framework spark
