package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"
)

// oversizedJob has one task at a time. With "crash", its driver raises between two Spark jobs on
// fewer executors, after which Spark logs a success.
const oversizedJob = `import sys, time, pyspark
spark = pyspark.SparkContext()
spark.parallelize([0], 1).count()
if sys.argv[1] == "crash" and spark.getConf().get("spark.cores.max") != "2":
    raise RuntimeError("the driver failed")
spark.parallelize([4], 1).foreach(time.sleep)
`

func TestTuningOnSpark(t *testing.T) {
	bin := os.Getenv("KARASU_SPARK")
	if bin == "" || testing.Short() {
		t.Skip("needs Spark: run make spark")
	}
	t.Setenv("SPARK_LOCAL_IP", "127.0.0.1")
	t.Setenv("SPARK_SCALA_VERSION", "2.13")
	dir, logs, o := t.TempDir(), t.TempDir(), newHome(t, "acme")
	const jvm = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=512m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"
	unsized := "spark.ui.enabled false\nspark.scheduler.minRegisteredResourcesRatio 1\nspark.scheduler.maxRegisteredResourcesWaitingTime 5m\n" +
		"spark.executor.extraJavaOptions " + jvm + "\nspark.eventLog.enabled true\nspark.eventLog.dir " + logs
	for name, text := range map[string]string{
		"job.py": oversizedJob,
		// As in cluster mode on Kubernetes, the exit code is not the driver's.
		"spark-submit": "#!/bin/sh\n'" + filepath.Join(bin, "spark-submit") + "' \"$@\"\nexit 0\n",
		"site.conf":    unsized + "\nspark.cores.max 2",
		"unsized.conf": unsized,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	o.must("init", "--org", "acme", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	o.start()
	expect := func(want string, args ...string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
		defer cancel()
		out, err := exec.CommandContext(ctx, o.program, append([]string{"--home", o.home}, args...)...).CombinedOutput()
		if err != nil || !regexp.MustCompile("(?s)"+want).Match(out) {
			t.Fatalf("%v: want %s in\n%s", err, want, regexp.MustCompile(`.* INFO .*\n`).ReplaceAll(out, nil))
		}
	}
	run := func(job, flag, from, want string) {
		t.Helper()
		expect(want, "run", "--job", job, "--target", "30m", flag, "--", filepath.Join(from, "spark-submit"), "--master", "local-cluster[2,1,1024]",
			"--executor-cores", "1", "--driver-java-options", jvm, "--extra-properties-file", filepath.Join(dir, "site.conf"), filepath.Join(dir, "job.py"), job)
	}
	run("orders", "--no-detached", bin, `on 2xexec-1c-1g \(baseline\).*run succeeded`)
	expect(`Use 1xexec-1c-1g\b.*spark\.cores\.max=1\b.*Proposed: +1xexec-1c-1g\b`, "analyze", logs, "--job", "orders")
	run("orders", "--no-detached", bin, `on 1xexec-1c-1g \(trial\).*run succeeded`)
	expect(`ok +2xexec-1c-1g.*ok +1xexec-1c-1g`, "analyze", "--job", "orders")

	run("crash", "--detached", dir, `\(baseline\).*run succeeded`)
	run("crash", "--detached", dir, `\(trial\).*the driver failed.*run failed .*usual work`)
	expect(`next run on 2xexec-1c-1g \(fallback\).*1 failure`, "tune", "status", "--job", "crash")
	expect(`Keep as is.*failed on 1xexec-1c-1g`, "analyze", "--job", "crash", "--explain")

	// Without a size, this command takes both executors. Production gets the one that the search found.
	command := []string{"--", filepath.Join(bin, "spark-submit"), "--master", "local-cluster[2,1,1024]", "--executor-cores", "1", "--executor-memory", "1g",
		"--driver-java-options", jvm, "--extra-properties-file", filepath.Join(dir, "unsized.conf"), filepath.Join(dir, "job.py"), "searched"}
	search := []string{"search", "run", "--job", "searched", "--algorithm", "wordcount", "--solo", "--nodes", "1", "--target", "30m"}
	expect(`Result: 1xexec-1c-1g`, append(search, command...)...)
	expect(`searched on 1xexec-1c-1g \(baseline\): the result of the job's search.*run succeeded`, append([]string{"run", "--job", "searched", "--no-detached"}, command...)...)
	expect(`ok +1xexec-1c-1g.*ok +1xexec-1c-1g`, "analyze", "--job", "searched")
}
