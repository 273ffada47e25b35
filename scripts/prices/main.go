// Command prices prints the built-in GCP and Azure prices of optimizer/catalog. refresh.py calls it.
//
//	go run ./scripts/prices GCP.csv AZURE.csv AZURE-DATE
//
// GCP.csv has the columns of the output. AZURE.csv has machine_type and usd_per_hour;
// vCPUs and memory are derived from the name, and sizes where that is unsafe are omitted.
package main

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"strconv"
	"strings"
)

func main() {
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "usage: go run ./scripts/prices GCP.csv AZURE.csv AZURE-DATE")
		os.Exit(2)
	}
	if err := run(os.Stdout, os.Args[1], os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintln(os.Stderr, "prices:", err)
		os.Exit(1)
	}
}

func run(out io.Writer, gcpFile, azureFile, azureDate string) error {
	gcp, err := read(gcpFile, "cloud,machine_type,vcpus,memory_gib,usd_per_hour,price_date")
	if err != nil {
		return err
	}
	azure, err := read(azureFile, "machine_type,usd_per_hour")
	if err != nil {
		return err
	}
	var table [][]string
	for _, row := range gcp {
		if row[1] == "e2-micro" || row[1] == "e2-small" || row[1] == "e2-medium" {
			row[2] = "2" // the source gives the sustained share of these shared cores
		}
		if !strings.HasPrefix(row[1], "g4-") { // fractional GPUs, which the catalog cannot count
			table = append(table, row)
		}
	}
	sizes, err := azureSizes(azure[1:])
	if err != nil {
		return fmt.Errorf("%s: %w", azureFile, err)
	}
	for _, s := range withoutLicences(sizes) {
		table = append(table, []string{"azure", s.name, strconv.Itoa(s.vcpus), fmt.Sprint(s.gib), fmt.Sprint(s.usdPerHour), azureDate})
	}
	return csv.NewWriter(out).WriteAll(table)
}

func read(path, header string) ([][]string, error) {
	text, err := os.ReadFile(path) //nolint:gosec // the caller names the file
	if err != nil {
		return nil, err
	}
	if !strings.HasPrefix(string(text), header) {
		return nil, fmt.Errorf("%s: the header must be %s", path, header)
	}
	return csv.NewReader(strings.NewReader(string(text))).ReadAll()
}

type azureSize struct {
	name, series    string
	vcpus           int
	gib, usdPerHour float64
}

var sizeNumber = regexp.MustCompile(`^(\D+)\d+`)

// azureSizes returns the rows whose resources follow from their names.
func azureSizes(rows [][]string) (out []azureSize, _ error) {
	for _, row := range rows {
		vcpus, gib := azureResources(row[0])
		if gib == 0 {
			continue
		}
		usd, err := strconv.ParseFloat(row[1], 64)
		if err != nil {
			return nil, fmt.Errorf("the price of %s: %w", row[0], err)
		}
		out = append(out, azureSize{row[0], sizeNumber.ReplaceAllString(row[0], "$1"), vcpus, gib, usd})
	}
	return out, nil
}

// windowsUSDPerVCPUHour is the price of a Windows licence on Azure.
const windowsUSDPerVCPUHour = 0.046

// withoutLicences corrects the sizes for which the source has the Windows price: those that cost
// exactly a licence more per vCPU than the cheapest of their series.
func withoutLicences(sizes []azureSize) (out []azureSize) {
	cheapest := map[string]float64{}
	for _, s := range sizes {
		perVCPU := s.usdPerHour / float64(s.vcpus)
		cheapest[s.series] = min(perVCPU, cmp.Or(cheapest[s.series], perVCPU))
	}
	for _, s := range sizes {
		const tolerance = 0.0005 // prices are rounded to a tenth of a cent
		extra := s.usdPerHour/float64(s.vcpus) - cheapest[s.series]
		if math.Abs(extra-windowsUSDPerVCPUHour) < tolerance {
			s.usdPerHour = math.Round(1e4*(s.usdPerHour-windowsUSDPerVCPUHour*float64(s.vcpus))) / 1e4
		}
		out = append(out, s)
	}
	return out
}

// azureSeries lists the series whose memory follows from their vCPUs, up to a size. The largest sizes of some
// series get only what their host has, which is maxGiB.
var azureSeries = []struct {
	name       *regexp.Regexp
	gibPerVCPU float64
	maxVCPUs   int
	maxGiB     float64
}{
	{regexp.MustCompile(`^Standard_D(\d+)a?d?s?_v[3-6]$`), 4, 96, 384},
	{regexp.MustCompile(`^Standard_D(\d+)a?d?s_v7$`), 4, 372, 1488},
	{regexp.MustCompile(`^Standard_D(\d+)pd?s_v[56]$`), 4, 48, 192},
	{regexp.MustCompile(`^Standard_D(\d+)[ap]?ld?s_v[56]$`), 2, 96, 192},
	{regexp.MustCompile(`^Standard_D(\d+)a?ld?s_v7$`), 2, 248, 496},
	{regexp.MustCompile(`^Standard_E(\d+)s?_v3$`), 8, 48, 384},
	{regexp.MustCompile(`^Standard_E(\d+)d?s?_v4$`), 8, 64, 504},
	{regexp.MustCompile(`^Standard_E(\d+)(?:as?_v4|a?d?s?_v[56])$`), 8, 64, 512},
	{regexp.MustCompile(`^Standard_E(\d+)[ai]?d?s_v7$`), 8, 372, 2832},
	{regexp.MustCompile(`^Standard_E(\d+)pd?s_v5$`), 8, 32, 208},
	{regexp.MustCompile(`^Standard_E(\d+)pd?s_v6$`), 8, 96, 672},
	{regexp.MustCompile(`^Standard_F(\d+)(?:s?|s_v2)$`), 2, 72, 144},
	{regexp.MustCompile(`^Standard_F(\d+)ald?s_v7$`), 2, 80, 160},
	{regexp.MustCompile(`^Standard_F(\d+)ad?s_v7$`), 4, 80, 320},
	{regexp.MustCompile(`^Standard_F(\d+)amd?s_v7$`), 8, 80, 640},
	{regexp.MustCompile(`^Standard_L(\d+)a?s(?:_v[23])?$`), 8, 80, 640},
}

// dv2 matches the Dv2 series, whose number is an index rather than a vCPU count.
var dv2 = regexp.MustCompile(`^Standard_DS?(\d+)_v2$`)

// azureResources returns zero memory for a size whose name does not determine it.
func azureResources(name string) (vcpus int, gib float64) {
	if m := dv2.FindStringSubmatch(name); m != nil {
		general := map[string]int{"1": 1, "2": 2, "3": 4, "4": 8, "5": 16}[m[1]]
		memory := map[string]int{"11": 2, "12": 4, "13": 8, "14": 16, "15": 20}[m[1]]
		return general + memory, 3.5*float64(general) + 7*float64(memory)
	}
	for _, s := range azureSeries {
		if m := s.name.FindStringSubmatch(name); m != nil {
			if n, err := strconv.Atoi(m[1]); err == nil && n <= s.maxVCPUs {
				return n, min(s.gibPerVCPU*float64(n), s.maxGiB)
			}
		}
	}
	return 0, 0
}
