# Every guide's script begins with this. It runs in an empty folder that has the repository's scripts.
ln -s "$PWD/scripts" "$HOME/scripts"
cd "$HOME"

# personal NAME switches to a new personal home.
personal() {
	export KARASU_HOME=$TMPDIR/tmp.homes/$1
	karasu init --personal
}

# organisation NAME [FLAG...] switches to a new home whose daemon listens on loopback.
organisation() {
	export KARASU_HOME=$TMPDIR/$1
	karasu init --local --listen /ip4/127.0.0.1/tcp/0 --org "$@"
	karasu daemon >"$1.log" 2>&1 &
	for _ in $(seq 600); do
		karasu status && return
		sleep 0.1
	done
	return 1
}

# runs JOB INPUT ROW... imports runs of a K-Means job. A row is MACHINE_TYPE,NODES,SECONDS,OUTCOME.
runs() {
	local job=$1 input=$2
	shift 2
	{
		echo job,input_bytes,machine_type,nodes,runtime_s,outcome
		printf "$job,$input,%s\n" "$@"
	} | karasu import csv - --infrastructure aws-ec2 --framework spark --algorithm kmeans
}

# shoppers imports acme's job of the tutorial.
shoppers() {
	runs shoppers 20GB m5.xlarge,{4\,4100,8\,520,16\,290},ok r5.xlarge,{4\,1010,8\,510},ok c5.xlarge,8,2050,ok
}
