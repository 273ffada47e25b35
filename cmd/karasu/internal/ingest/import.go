package ingest

import (
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// ImportCmd is the command karasu import.
type ImportCmd struct {
	CSV     importCSVCmd     `cmd:"" name:"csv" help:"Import runs from CSV or TSV files."`
	JSONL   importJSONLCmd   `cmd:"" name:"jsonl" aliases:"json" help:"Import runs from JSON lines or a JSON list. import json is the same command."`
	Parquet importParquetCmd `cmd:"" help:"Import runs from Parquet files or folders."`
	XLSX    importXLSXCmd    `cmd:"" name:"xlsx" help:"Import runs from Excel workbooks."`

	Spark importSparkCmd `cmd:"" help:"Import Spark event logs."`

	SparkHistory importHistoryCmd `cmd:"" name:"spark-history" help:"Import from a Spark History Server."`
	Hadoop       importHadoopCmd  `cmd:"" help:"Import Hadoop MapReduce job histories."`
	Flink        importFlinkCmd   `cmd:"" help:"Import Flink jobs, from files or a server."`

	Utilisation importUtilisationCmd `cmd:"" help:"Attach node utilisation to stored runs."`
}

// Help implements kong's interface for examples.
func (ImportCmd) Help() string {
	return "A table's extension chooses its reader, as in karasu import runs.csv. Standard input and folders need the command."
}

type importCSVCmd struct{ importTable }

type importJSONLCmd struct{ importTable }

type importParquetCmd struct{ importTable }

type importXLSXCmd struct{ importTable }

// importTable has the flags of all table imports.
type importTable struct {
	Files          []string `arg:"" name:"file" help:"Files, or folders of part files; - is standard input." placeholder:"FILE"`
	Size           string   `help:"Column with the size of each run, and its unit: nodes, workers, gpus, cores, ranks or threads. A*B is a product. Default: the count that varies." placeholder:"COLUMN[=UNIT]"`
	Time           string   `help:"Column with the time or rate of each run, and its unit, such as ms or images/s. Default: from the names and values." placeholder:"COLUMN[=UNIT]"`
	Series         []string `help:"Make each value of these columns a job of its own, or none to keep the rows together." placeholder:"COLUMN"`
	Map            []string `help:"Assign a column of the file to a documented one, such as secs=runtime_s." placeholder:"THEIRS=OURS"`
	Ignore         []string `help:"Do not use these columns, or check them for unequal work." placeholder:"COLUMN"`
	Work           float64  `help:"Work of one run, if the table gives a rate: 10 with ns/day is 10 ns. Default: one unit, stored as a job such as NAME-per-ns." placeholder:"AMOUNT"`
	PerNode        int      `help:"Cores, ranks or GPUs per node, if the table counts those. Default: from the table or the catalog." placeholder:"N"`
	GPUCounts      string   `name:"gpu-counts" help:"Whether counts of GPUs beside nodes or cores are those of each node or of all: ${enum}." enum:"auto,each,total" default:"auto" placeholder:"KIND"`
	Preset         string   `help:"Read a known public table: scout, c3o, bell, tensorflow or none. Default: detected from the header." placeholder:"NAME" xor:"mapping"`
	Mapping        string   `help:"Read the meaning of the columns from a TOML file." placeholder:"FILE" type:"path" xor:"mapping"`
	SkipBad        bool     `help:"Import the valid rows of a partly invalid file."`
	Replace        bool     `help:"Replace stored runs that have the job and start time of a row, but another result or size. Older figures for the sizes of a benchmark stop counting." xor:"correction"`
	KeepBoth       bool     `help:"Let all rows count, and take none for the correction of a stored run." xor:"correction"`
	DryRun         bool     `help:"Validate without storing. Needs no daemon."`
	Infrastructure string   `help:"Default value if the file lacks this column, such as aws-ec2." placeholder:"SLUG"`
	Framework      string   `help:"Default value if the file lacks this column." placeholder:"SLUG"`
	Algorithm      string   `help:"Default value if the file lacks this column." placeholder:"SLUG"`
	Job            string   `help:"Default value if the file lacks this column." placeholder:"NAME"`
	Dataset        string   `help:"Default value if the file lacks this column." placeholder:"NAME"`
	MachineType    string   `help:"Default value if the file lacks this column." placeholder:"NAME"`
	Nodes          uint     `help:"Default value if the file lacks this column." placeholder:"N"`
	Outcome        string   `help:"Outcome of rows that have none: ok, failed or timeout." placeholder:"OUTCOME"`
	Decimal        string   `help:"Decimal mark of numbers such as 1.812: ${enum}." enum:"auto,point,comma" default:"auto" placeholder:"MARK"`
	DateOrder      string   `help:"Order of dates such as 03/04/2026: ${enum}." enum:"auto,dmy,mdy" default:"auto" placeholder:"ORDER"`
	Timezone       string   `help:"Zone of times that have none, such as Europe/Berlin. Default: UTC." default:"UTC" placeholder:"ZONE"`
	Sheet          string   `help:"Sheet of a workbook. Default: the first with a run table." placeholder:"NAME"`
	Catalog        string   `help:"Catalog file to check machine types against. A personal home without one keeps a copy if the table needs it. Default: the one in config.toml." placeholder:"FILE" type:"path"`
	JSON           bool     `name:"json" help:"Print JSON."`

	// storedJobs calls [listJobs] once for all files of a command.
	storedJobs func() (map[string]bool, error)
	// importedJobs are those of the command's earlier files.
	importedJobs map[string]bool
	// checksums are those of [checksumsOf].
	checksums map[string]uint32
}

// Help implements kong's interface for examples.
func (importCSVCmd) Help() string {
	var columns strings.Builder
	for _, c := range runtable.Columns() {
		if !c.IsBookkeeping() {
			fmt.Fprintf(&columns, "  %-16s %s\n", c.Name, c.Doc)
		}
	}
	return `A table needs only a size and a time. Karasu then guesses which columns hold them and which
separate series, names the job after the file, and prints this reading. Its runs stay private
until you confirm the reading with the printed command, which adds what publishing needs: the
infrastructure, framework, algorithm and machine type.

Each file is validated completely first; an invalid file stores nothing. An interrupted
import may be stored in part: run it again to complete it. Identical rows count as one run,
so include the start time to keep repeats apart. Rows that disagree with stored runs are
reported; if the file is a correction, import it with --replace. A job is stored but held from
publication if its curve is doubtful, or if an unused column shows that its rows do unequal work.

Columns (common other names, such as "status" or "Runtime (min)", are recognised):

` + columns.String() + `
Further columns that karasu export writes are read too. The separator, title rows and compression (gzip, zstd, bzip2) are detected.

Examples:

  karasu import runs.csv
  karasu import csv bench.csv --size p=ranks --time wall=ms --series solver
  karasu import csv 2025/*.tsv.gz
  karasu import csv history.csv --map secs=runtime_s --infrastructure aws-emr --framework spark
  karasu import csv study.csv --map ns/day=runtime_s --work 10 --per-node 128`
}

// Run imports the tables.
func (c importCSVCmd) Run(a *cmdutil.App) error { return c.run(a, runtable.FormatCSV) }

// Help implements kong's interface for examples.
func (importJSONLCmd) Help() string {
	return `Keys are the columns of karasu import csv. Nested objects become dotted names, such as arg.k.

Examples:

  karasu import jsonl runs.jsonl
  karasu export --format jsonl | karasu import jsonl - --dry-run`
}

// Run imports the tables.
func (c importJSONLCmd) Run(a *cmdutil.App) error { return c.run(a, runtable.FormatJSON) }

// Help implements kong's interface for examples.
func (importParquetCmd) Help() string {
	return `Columns are those of karasu import csv. Structs become dotted names, and folders named
key=value add a column.

Example:

  karasu import parquet history.parquet --mapping history.toml`
}

// Run imports the tables.
func (c importParquetCmd) Run(a *cmdutil.App) error { return c.run(a, runtable.FormatParquet) }

// Help implements kong's interface for examples.
func (importXLSXCmd) Help() string {
	return `Columns are those of karasu import csv.

Example:

  karasu import xlsx runs.xlsx --sheet March`
}

// Run imports the workbooks.
func (c importXLSXCmd) Run(a *cmdutil.App) error { return c.run(a, runtable.FormatXLSX) }
