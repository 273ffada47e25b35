package model

import "github.com/karasu-project/karasu/model/lazyregexp"

var (
	// sessionName matches the default names of Spark's shells and SQL servers.
	sessionName = lazyregexp.New(`^(Spark shell$|PySparkShell$|Thrift JDBC/ODBC Server$|Spark Connect server$|livy-session-|kyuubi_)`)
	// sessionClass matches the main classes of servers, whatever their names.
	sessionClass = lazyregexp.New(`\.(HiveThriftServer2|SparkConnectServer|SparkSQLEngine|RemoteInterpreterServer)$`)
)

// IsSession reports whether the application runs whatever its users send, as a shell, a notebook's
// cluster or a SQL server does. A session has no last step and no retry.
func (e *Execution) IsSession() bool {
	return e.Tags[TagCompute] == "all-purpose" || sessionName.MatchString(e.Name) || sessionClass.MatchString(e.MainClass)
}
