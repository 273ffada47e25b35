#!/bin/bash
# Wraps the stand-in for sbatch. It exports the job's partition, and adds Slurm's billing to the job's state.
# Each line of the file weights has a partition, and its weights for a CPU, a GiB and a GPU.
here=$(dirname "$0")
[[ " $(sed -n 's/^#SBATCH //p' "${!#}") $*" =~ .*\ --partition[=\ ]([^ ]+) ]]
export SLURM_JOB_PARTITION=${BASH_REMATCH[1]}
id=$(bash "$here/unbilled" "$@") || exit
read -r _ cpu gib gpu < <(grep "^$SLURM_JOB_PARTITION " "$here/weights")
[[ $(<"$here/state") =~ cpu=([0-9]+),node=([0-9]+),gres/gpu=([0-9]+) ]]
billing=$((cpu * BASH_REMATCH[1] + gib * BASH_REMATCH[2] * $(<"$here/memory") / 1024 + gpu * BASH_REMATCH[3]))
sed -i "s/|cpu=/|billing=$billing,cpu=/" "$here/state"
echo "$SLURM_JOB_PARTITION $billing $(<"$here/elapsed")" >>"$here/billed"
echo "$id"
