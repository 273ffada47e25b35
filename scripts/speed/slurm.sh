#!/bin/sh
# Stands in for Slurm's commands, by the name of the link. A job ends at once, and reports the runtime of a program
# with 5% serial work. The job's ID is its number of nodes.
nodes=$(echo "$*" | sed -nE 's/.*--(nodes|jobs)[ =]([0-9]+).*/\2/p')
nodes=${nodes:-4}
case "${0##*/} $*" in
sbatch*) echo "Submitted batch job $nodes" ;;
"scontrol show config") printf 'ClusterName = slurm\nMinJobAge = 300 sec\n' ;;
sinfo*%P*) echo 'batch*|32|128|262144|(null)|1-infinite|1|NO' ;;
squeue*--jobs=*)
	elapsed=$(date -u -d "@$((180 + 3420 / nodes))" +%T)
	echo "1|COMPLETED|$elapsed|$nodes|batch|node[1-$nodes]|0|None|0:0|cpu=$((128 * nodes)),node=$nodes|normal|lab|"
	;;
esac
