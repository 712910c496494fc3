// Command client_load loads a new cluster as a controller in a pod does, and measures the servers' CPU time.
// It prints each row's name and the microseconds per operation, and exits at the first wrong response.
// clients.py starts the servers and runs it.
package main

import (
	"flag"
	"fmt"
	"log"
	"slices"
	"strconv"
	"strings"

	"k8s.io/client-go/rest"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func expect(holds bool, format string, args ...any) {
	if !holds {
		log.Fatalf(format, args...)
	}
}

func selectRows(names string) []row {
	if names == "" {
		return rows
	}
	var selected []row
	for _, name := range strings.Split(names, ",") {
		index := slices.IndexFunc(rows, func(r row) bool { return r.name == name })
		expect(index >= 0, "unknown row %q: see test/bench/README.md", name)
		selected = append(selected, rows[index])
	}
	return selected
}

func main() {
	var admin rest.TLSClientConfig
	flag.StringVar(&admin.CAFile, "ca", "", "the servers' CA certificate")
	flag.StringVar(&admin.CertFile, "cert", "", "an administrator's certificate, which is used only for the setup")
	flag.StringVar(&admin.KeyFile, "key", "", "the key of that certificate")
	urls := flag.String("servers", "", "the URLs of the API servers, separated by commas")
	pids := flag.String("pids", "", "the processes to measure, separated by commas")
	names := flag.String("rows", "", "the rows to measure, separated by commas (default: all)")
	scale := flag.Float64("scale", 1, "a factor for the number of operations, and below 1 also for the number of objects")
	profile := flag.String("profile", "", "record each row with perf in the file `PREFIX`ROW.data")
	flag.Parse()
	log.SetFlags(0)
	expect(*scale > 0, "the scale must be positive")

	selected := selectRows(*names)
	var servers processes
	for _, pid := range strings.Split(*pids, ",") {
		servers = append(servers, must(strconv.Atoi(pid)))
	}
	load := newLoad(newCluster(strings.Split(*urls, ","), admin), min(*scale, 1))
	for _, row := range selected {
		log.SetPrefix(row.name + ": ")
		count := scaled(row.operations, *scale)
		work := row.prepare(load, count)
		servers.settledCPUTime()
		stopProfile := func() {}
		if *profile != "" {
			stopProfile = startProfile(*pids, *profile+row.name+".data")
		}
		before := servers.cpuTime()
		work()
		used := servers.settledCPUTime() - before
		stopProfile()
		load.stopWatches()
		fmt.Printf("%s %.1f\n", row.name, float64(used.Microseconds())/float64(count))
	}
}
