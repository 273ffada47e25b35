# Karasu's part of a short trial. The lines above set its variables. All names have a prefix, since the user's
# script would inherit a change to any variable or function that it exports.

# karasu_sample notes the size and time of the files that grow. With the argument "all", it searches the whole copy
# for them; otherwise it examines only those of the last search, which spares a shared file system.
# All times are those of the file system, whose clock may differ from this node's.
karasu_sample() {
	local note format='%T@ %s %p\0'
	if [ "${1-}" != all ]; then
		((${#karasu_growing[@]})) && find "${karasu_growing[@]}" -maxdepth 0 -type f -printf "$format" >>"$karasu_notes/sizes"
		return 0
	fi
	mv -f "$karasu_notes/last" "$karasu_notes/earlier"
	touch "$karasu_notes/last"
	karasu_growing=()
	find . -maxdepth 4 -path "./${karasu_notes##*/}" -prune -o -type f -newer "$karasu_notes/earlier" -printf "$format" >"$karasu_notes/found"
	while IFS= read -r -d '' note; do
		printf '%s\0' "$note"
		((${#karasu_growing[@]} < 1000)) && karasu_growing+=("${note#* * }")
	done <"$karasu_notes/found" >>"$karasu_notes/sizes"
} 2>/dev/null

# karasu_family prints the script's processes, including those that it has left in the background. Children come
# before their parents, because the kernel wakes a stopped process group whose parent has died.
karasu_family() {
	ps -eo pid=,ppid=,pgid= | awk -v job="$karasu_job" -v self=$$ '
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

# karasu_slurm runs a command of Slurm without the user's defaults, which could hide the job or its steps.
karasu_slurm() (
	unset "${!SQUEUE_@}" "${!SCANCEL_@}"
	PATH=$PATH:$karasu_slurm_path
	exec "$@"
) 2>/dev/null

# karasu_steps prints the IDs of the job's steps. Only scontrol shows those of the step manager.
karasu_steps() {
	{
		karasu_slurm squeue --noheader --steps --jobs="$SLURM_JOB_ID" --format=%i
		karasu_slurm scontrol --oneliner show step "$SLURM_JOB_ID" | awk -F '[= ]' '$1 == "StepId" { print $2 }'
	} | grep '\.[0-9]' | sort -u
}

# karasu_seconds_left prints the time until Slurm ends the job, or nothing if that is unknown. Slurm
# shows a negative time as INVALID.
karasu_seconds_left() {
	karasu_slurm squeue --noheader --jobs="$SLURM_JOB_ID" --format=%L | awk -F '[-:]' '
		/^INVALID/ { print 0; exit }
		/^[0-9].*:/ { print $NF + 60 * $(NF - 1) + (NF > 2 ? 3600 * $(NF - 2) : 0) + (NF > 3 ? 86400 * $1 : 0); exit }'
}

# karasu_end_script leaves nothing a chance to react: no trap, and no later line that copies results or submits a job.
karasu_end_script() {
	trap '' TERM
	kill -STOP $(karasu_family)
	kill -STOP $(karasu_family) # those that were just being started
	# Slurm kills a step's processes one by one, so a running shell could see its child or another task die.
	karasu_steps | karasu_slurm xargs -r scancel --signal=STOP
	karasu_steps | karasu_slurm xargs -r scancel --signal=KILL
	kill -KILL $(karasu_family)
	wait "$karasu_job"
	# Slurm would send SIGTERM to a step that outlasts the job.
	for _ in 1 2 3 4 5 6 7 8 9 10; do
		[ -z "$(karasu_steps)" ] && break
		sleep 1
	done
	# In Slurm's accounting, the job must pass neither for a whole run nor for a failure.
	karasu_slurm scancel "$SLURM_JOB_ID"
} 2>/dev/null

# A node's prolog counts against the time limit. The script must be gone before Slurm's SIGTERM can run its traps.
karasu_left=$(karasu_seconds_left)
if [ -n "$karasu_left" ] && ((karasu_left - karasu_margin < karasu_seconds)); then
	karasu_seconds=$((karasu_left - karasu_margin))
	touch "$karasu_notes/shortened"
fi
if ((karasu_seconds <= 0)); then
	touch "$karasu_notes/sizes" "$karasu_notes/cut"
	karasu_slurm scancel "$SLURM_JOB_ID"
	exit 0
fi

touch "$karasu_notes/last"
sleep 0.1 # so that the script's first output is newer
(
	# A chain gets a plausible answer from the substitute, and the real sbatch rejects the reservation.
	export KARASU_SUBSTITUTE=$karasu_notes/bin/sbatch SBATCH_RESERVATION=none-in-a-short-trial
	sbatch() { /bin/sh "$KARASU_SUBSTITUTE" "$@"; }
	export -f sbatch
	export PATH=$karasu_notes/bin:$PATH "${karasu_variables[@]}"
	export PYTHONPATH=$karasu_notes/python${PYTHONPATH:+:$PYTHONPATH}
	# stdbuf preloads a library, which the C library of a container may be too old for.
	if ! "$karasu_uses_container" && command -v stdbuf >/dev/null; then
		exec stdbuf -oL "${karasu_script[@]}" "$@"
	fi
	exec "${karasu_script[@]}" "$@"
) <&0 &
karasu_job=$!
trap 'karasu_end_script; exit 143' TERM
cd "${karasu_notes%/*}"

SECONDS=0 karasu_samples=0
while ((SECONDS < karasu_seconds)) && kill -0 "$karasu_job" 2>/dev/null; do
	sleep "$karasu_interval" &
	wait $!
	if ((karasu_samples++ % karasu_samples_per_search == 0 || SECONDS >= karasu_seconds)); then
		karasu_sample all
	else
		karasu_sample
	fi
done
if kill -0 "$karasu_job" 2>/dev/null; then
	touch "$karasu_notes/cut"
	karasu_end_script
	exit 0
fi
karasu_sample all
wait "$karasu_job"
