# Karasu's part of a short trial. The lines above set notes, seconds, interval, slurm_path and script.

# sample notes the files that have changed since the sample before the last one. All times are those of
# the file system, whose clock may differ from this node's.
sample() {
	mv -f "$notes/last" "$notes/earlier"
	touch "$notes/last"
	find "${notes%/*}" -maxdepth 4 -path "$notes_pattern" -prune -o -type f -newer "$notes/earlier" -printf '%T@ %s %P\0' >>"$notes/sizes"
} 2>/dev/null

# family prints the script's processes, including those that it has left in the background. Children come before
# their parents, because the kernel wakes a stopped process group whose parent has died.
family() {
	ps -eo pid=,ppid=,pgid= | awk -v job="$job" -v self=$$ '
		{ parent[$1] = $2; group[$1] = $3 }
		END {
			for (p in parent) {
				depth = 0; isOwn = 0; isWatcher = 0
				for (q = p; q > 1 && depth < 1000; q = parent[q]) {
					if (q == self) { isWatcher = !wasScript; break }
					wasScript = q == job
					if (wasScript || group[q] == self) isOwn = 1
					depth++
				}
				if (isOwn && !isWatcher && p != self) print depth, p
			}
		}' | sort -rn | cut -d ' ' -f 2
}

steps() { squeue --noheader --steps --jobs="$SLURM_JOB_ID" --format=%i | grep '\.[0-9]'; }

# end_script leaves nothing a chance to react: no trap, and no later line that copies results or submits a job.
end_script() {
	trap '' TERM
	kill -STOP $(family)
	kill -STOP $(family) # those that were just being started
	steps | xargs -r scancel --signal=KILL
	kill -KILL $(family)
	wait "$job"
	# Slurm would send SIGTERM to a step that outlasts the job.
	for _ in 1 2 3 4 5 6 7 8 9 10; do
		[ -z "$(steps)" ] && break
		sleep 1
	done
	# In Slurm's accounting, the job must pass neither for a whole run nor for a failure.
	scancel "$SLURM_JOB_ID"
} 2>/dev/null

touch "$notes/last"
sleep 0.1 # so that the script's first output is newer
(
	# A chain gets a plausible answer from the substitute, and the real sbatch rejects the reservation.
	export KARASU_SUBSTITUTE=$notes/bin/sbatch SBATCH_RESERVATION=none-in-a-short-trial
	sbatch() { /bin/sh "$KARASU_SUBSTITUTE" "$@"; }
	export -f sbatch
	export PATH=$notes/bin:$PATH SLURM_UNBUFFEREDIO=1 PYTHONUNBUFFERED=1
	exec "${script[@]}" "$@"
) <&0 &
job=$!
trap 'end_script; exit 143' TERM
PATH=$PATH:$slurm_path
unset "${!SQUEUE_@}" "${!SCANCEL_@}" # they would hide the job's steps

SECONDS=0
while ((SECONDS < seconds)) && kill -0 "$job" 2>/dev/null; do
	sleep "$interval" &
	wait $!
	sample
done
if kill -0 "$job" 2>/dev/null; then
	touch "$notes/cut"
	end_script
	exit 0
fi
sample
wait "$job"
