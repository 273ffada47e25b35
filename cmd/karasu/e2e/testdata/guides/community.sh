# These need a name server and hubs.
skip karasu join
skip karasu leave

personal acme
shoppers
karasu records export acme.karasu --org acme --yes
personal university
runs genes 10GB m5.xlarge,2,900,failed m5.xlarge,{4\,520,8\,280},ok r5.xlarge,4,505,ok
karasu records export university.karasu --org university --yes
organisation hub-a --hub
karasu records import acme.karasu
karasu records import university.karasu
block karasu topics show

# A workload's name is a keyed hash, which differs from home to home.
workload=$(karasu topics show kmeans | awk '$1 == "university" && $3 == "m5.xlarge" {print $2}')
karasu() { command karasu "${@/3f2a17c8/$workload}"; }
block karasu peers ignore
unset -f karasu

organisation north
shoppers
block karasu records export
personal south
block karasu records import
