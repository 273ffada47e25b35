package spark

import "testing"

func TestFailureCause(t *testing.T) {
	const aborted = "Job aborted due to stage failure: Task 0 in stage 1.0 failed 4 times, most recent failure: Lost task 0.3 (w1 executor 2): "
	for reason, want := range map[string]string{
		aborted + "java.io.IOException: No space left on device":                             "a full disk",
		aborted + "java.lang.OutOfMemoryError: Java heap space":                              "a lack of memory",
		aborted + "ExecutorLostFailure (executor 2 exited) -XX:OnOutOfMemoryError='kill'":    "a lost executor",
		"org.apache.spark.shuffle.FetchFailedException: java.lang.OutOfMemoryError":          "a failed shuffle fetch",
		aborted + "org.apache.spark.SparkException: x\nCaused by: java.sql.SQLException: y":  "java.sql.SQLException",
		aborted + "org.apache.spark.api.python.PythonException: Traceback\nKeyError: 'Ann'":  "KeyError",
		"Job 3 cancelled part of cancelled job group 7":                                      "a cancellation",
		aborted + "java.lang.OutOfMemoryError: Metaspace":                                    "a full metaspace",
		"java.lang.OutOfMemoryError: Not enough memory to build and broadcast the table":     "a broadcast that is too large",
		"Total size of serialized results (2 GiB) is bigger than spark.driver.maxResultSize": "a result that is too large",
		"card 4111 1111 1111 1111":                                                           "",
	} {
		if got := failureCause(reason); got != want {
			t.Errorf("%q: got %q, want %q", reason, got, want)
		}
	}
}
