personal acme
shoppers
karasu records export acme.karasu --org acme --yes
personal university
runs genes 10GB m5.xlarge,2,900,failed m5.xlarge,{4\,520,8\,280},ok r5.xlarge,4,505,ok
karasu records export university.karasu --org university --yes
organisation hub-a --hub
karasu records import acme.karasu
karasu records import university.karasu
COMMUNITY=$(karasu status --address)

personal globex
karasu import csv scripts/examples/orders.csv
block karasu join
block karasu join
block karasu topics show
block karasu peers ignore
block karasu records export
personal partner
block karasu records import
export KARASU_HOME=$TMPDIR/tmp.homes/globex
block karasu leave
