personal cloud
# For this job, an L40S is the best value. Eight GPUs are five times as fast as one, and four three times.
cat >launch <<'END'
#!/bin/bash
case $1 in
g4dn.*) seconds=3000 ;;
g5.* | g6.*) seconds=1500 ;;
g6e.*) seconds=450 ;;
p4d.*) seconds=500 ;;
g7e.* | p5.*) seconds=400 ;;
*) exit 1 ;;
esac
case $1 in
*.12xlarge) seconds=$((seconds / 3)) ;;
*.24xlarge | *.48xlarge) seconds=$((seconds / 5)) ;;
esac
echo "$seconds" >"$KARASU_RUNTIME_FILE"
END
chmod +x launch
block karasu search run

personal table
block printf 'gpu,time
block printf 'cloud,
