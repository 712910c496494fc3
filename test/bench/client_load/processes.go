package main

import (
	"log"
	"os"
	"os/exec"
	"time"

	"golang.org/x/sys/unix"
)

// processes holds the IDs of the processes whose CPU time is added up.
type processes []int

// cpuTime reads the scheduler's clocks, because the times in /proc are only sampled.
func (p processes) cpuTime() time.Duration {
	var sum time.Duration
	for _, pid := range p {
		clock := int32(^pid<<3 | 2) // This is what clock_getcpuclockid(3) returns on Linux.
		var used unix.Timespec
		check(unix.ClockGettime(clock, &used))
		sum += time.Duration(used.Nano())
	}
	return sum
}

// settledCPUTime first waits until the processes are nearly idle, so that work after the last response counts too.
func (p processes) settledCPUTime() time.Duration {
	const interval = 250 * time.Millisecond
	idle := time.Duration(len(p)) * interval * 3 / 100
	for range 40 {
		before := p.cpuTime()
		time.Sleep(interval)
		if now := p.cpuTime(); now-before < idle {
			return now
		}
	}
	log.Print("the servers did not become idle, so this figure includes other work")
	return p.cpuTime()
}

// startProfile returns once perf is recording.
func startProfile(pids, path string) (stop func()) {
	// perf records for as long as cat runs, and cat's echo shows that it has started.
	perf := exec.Command("perf", "record", "-g", "-o", path, "-p", pids, "--", "cat")
	perf.Stderr = os.Stderr
	input, output := must(perf.StdinPipe()), must(perf.StdoutPipe())
	check(perf.Start())
	must(input.Write([]byte{'\n'}))
	must(output.Read(make([]byte, 1)))
	return func() {
		check(input.Close())
		check(perf.Wait())
	}
}
