personal acme
block karasu elastic plan --job cnn-7

# The peer has trained the model on five sizes, for a quarter of an hour each.
organisation peer --share-all-methods
for size in 1:1 2:1.9 4:3.86 8:5.6 12:6.2; do
	awk -v workers="${size%:*}" -v speed="${size#*:}" -v day=2026-12-01 'BEGIN {
		job = "\"job\":\"old-" workers "\""
		topic = "\"topic\":{\"infrastructure\":\"aws-ec2\",\"framework\":\"pytorch\",\"algorithm\":\"vit\"}"
		printf "{%s,\"kind\":\"start\",\"time\":\"%sT08:00:00Z\",\"mode\":\"allreduce\",\"global_batch\":1536,\"machine_type\":\"g5.12xlarge\",%s}\n", job, day, topic
		for (m = 1; m < 16; m++)
			printf "{%s,\"time\":\"%sT08:%02d:00Z\",\"step\":%d,\"steps_per_second\":%s,\"workers\":%d}\n", job, day, m, 60 * m * speed, speed, workers
		printf "{%s,\"kind\":\"finish\",\"time\":\"%sT08:16:00Z\"}\n", job, day
	}'
done | karasu elastic report -
karasu share publish
karasu records export peer.karasu
personal newcomer
karasu records import peer.karasu
block karasu elastic plan --infrastructure
