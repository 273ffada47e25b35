personal cloud
export SKY=$HOME/sky PATH=$(realpath scripts/..)/cmd/karasu/e2e/testdata/sky:$PATH
mkdir "$SKY"
block sky api start
[ -s "$SKY/launched" ]
rmdir "$SKY/cloud" # no machine is left
rm "$SKY/server"

personal table
block printf 'gpu,time
block printf 'cloud,
