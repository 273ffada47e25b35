personal acme
karasu import csv - --job orders --infrastructure aws-emr --framework spark --algorithm sql <<EOF
machine_type,nodes,runtime_s
m5.xlarge,4,2000
m5.xlarge,6,1400
m5.xlarge,16,700
EOF
cat >cluster.json <<EOF
{"Name": "orders", "ReleaseLabel": "emr-7.5.0",
 "Instances": {
  "InstanceGroups": [
   {"InstanceRole": "MASTER", "InstanceType": "m5.xlarge", "InstanceCount": 1},
   {"InstanceRole": "CORE", "InstanceType": "m5.xlarge", "InstanceCount": 16}]},
 "Steps": [{"Name": "orders", "HadoopJarStep": {"Jar": "command-runner.jar",
  "Args": ["spark-submit", "--num-executors", "16", "--executor-memory", "9g", "orders.py"]}}]}
EOF
block karasu recommend
