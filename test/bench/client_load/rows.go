package main

import (
	"fmt"
	"log"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
)

const (
	workers  = 16
	watchers = 50
)

type row struct {
	name       string
	operations int
	// prepare does what is not measured, and returns the function that performs count operations.
	prepare func(l *load, count int) func()
}

var rows = []row{
	{"get", 5000, (*load).get},
	{"floor", 5000, (*load).floor},
	{"patch", 150, func(l *load, count int) func() { return l.patch(count, l.connect(watchers, gzipAccepted)) }},
	{"patch_shared", 150, func(l *load, count int) func() { return l.patch(count, l.connect(len(l.urls), gzipAccepted)) }},
	{"informer", 18, (*load).informer},
	{"create", 10000, (*load).create},
	{"list", 9, func(l *load, count int) func() { return l.list(count, gzipDisabled) }},
	{"list_gzip", 6, func(l *load, count int) func() { return l.list(count, gzipRequired) }},
}

// load creates each set of objects when a row first needs it.
type load struct {
	*cluster
	clients  pool
	listSize int
	listed   []*core.ConfigMap
	fewMaps  func() []*core.ConfigMap
	pods     func() []*core.Pod
	watches  []watch.Interface
}

func newLoad(c *cluster, scale float64) *load {
	l := &load{cluster: c, clients: c.connect(len(c.urls), gzipAccepted)}
	l.fewMaps = sync.OnceValue(func() []*core.ConfigMap { return l.createMaps(c.grantNamespace("get"), scaled(1000, scale)) })
	// A list must stay above 128 kB, or it is not compressed.
	l.listSize = max(scaled(10000, scale), 200)
	l.pods = sync.OnceValue(func() []*core.Pod { return l.createPods(c.grantNamespace("pods"), scaled(1000, scale)) })
	return l
}

func scaled(count int, scale float64) int { return max(int(float64(count)*scale), 1) }

func inParallel(count int, operation func(i int)) {
	var group sync.WaitGroup
	group.Add(workers)
	for worker := range workers {
		go func() {
			defer group.Done()
			for i := worker; i < count; i += workers {
				operation(i)
			}
		}()
	}
	group.Wait()
}

func expectMap(got, want *core.ConfigMap) {
	expect(got.Name == want.Name && got.UID != "" && maps.Equal(got.Data, want.Data), "got %v instead of %v", got, want)
}

func expectPod(got, want *core.Pod) {
	expect(got.UID == want.UID && reflect.DeepEqual(&got.Spec, &want.Spec), "got %v instead of %v", got, want)
}

func (l *load) createMaps(namespace string, count int) []*core.ConfigMap {
	created := make([]*core.ConfigMap, count)
	inParallel(count, func(i int) {
		sent := newConfigMap(i)
		created[i] = must(l.clients.at(i).ConfigMaps(namespace).Create(ctx, sent, meta.CreateOptions{}))
		expectMap(created[i], sent)
	})
	return created
}

func (l *load) createPods(namespace string, count int) []*core.Pod {
	created := make([]*core.Pod, count)
	inParallel(count, func(i int) {
		sent := newPod(i)
		created[i] = must(l.clients.at(i).Pods(namespace).Create(ctx, sent, meta.CreateOptions{}))
		expect(slices.Equal(created[i].Spec.Containers[0].Env, sent.Spec.Containers[0].Env), "got %v instead of %v", created[i], sent)
	})
	return created
}

func (l *load) get(count int) func() {
	stored := l.fewMaps()
	return func() {
		inParallel(count, func(i int) {
			want := stored[i%len(stored)]
			expectMap(must(l.clients.at(i).ConfigMaps(want.Namespace).Get(ctx, want.Name, meta.GetOptions{})), want)
		})
	}
}

// floor is a request that reads no object.
func (l *load) floor(count int) func() {
	return func() {
		inParallel(count, func(i int) { must(l.clients.at(i).RESTClient().Get().AbsPath("/version").DoRaw(ctx)) })
	}
}

func (l *load) create(count int) func() {
	namespace := l.grantNamespace("create-" + randomText(4))
	return func() {
		created := l.createMaps(namespace, count)
		if count == l.listSize {
			l.listed = created // This saves the setup of the lists.
		}
	}
}

// patch changes a label of one pod after another. Every watcher must receive every change, in that order.
func (l *load) patch(count int, watching pool) func() {
	pods, prefix := l.pods(), randomText(6)
	namespace := pods[0].Namespace
	expectPatched := func(i int, got *core.Pod) {
		expectPod(got, pods[i%len(pods)])
		expect(got.Labels["change"] == fmt.Sprint(prefix, i), "change %d has the labels %v", i, got.Labels)
	}
	version := must(l.clients[0].Pods(namespace).List(ctx, meta.ListOptions{Limit: 1})).ResourceVersion
	var group sync.WaitGroup
	group.Add(watchers)
	for i := range watchers {
		events := must(watching.at(i).Pods(namespace).Watch(ctx, meta.ListOptions{ResourceVersion: version, AllowWatchBookmarks: true}))
		l.watches = append(l.watches, events)
		go func() {
			defer group.Done()
			for change := range count {
				expectPatched(change, nextChange(events))
			}
		}()
	}
	return func() {
		for i := range count {
			name, body := pods[i%len(pods)].Name, fmt.Appendf(nil, `{"metadata":{"labels":{"change":"%s%d"}}}`, prefix, i)
			expectPatched(i, must(l.clients.at(i).Pods(namespace).Patch(ctx, name, types.MergePatchType, body, meta.PatchOptions{})))
		}
		timeout := time.AfterFunc(patience, func() { log.Fatal("a watcher did not receive all events") })
		defer timeout.Stop()
		group.Wait()
	}
}

func nextChange(events watch.Interface) *core.Pod {
	for {
		event, open := <-events.ResultChan()
		expect(open, "a watch ended early")
		if event.Type != watch.Bookmark {
			expect(event.Type == watch.Modified, "a watcher received %s %v", event.Type, event.Object)
			return event.Object.(*core.Pod)
		}
	}
}

func (l *load) stopWatches() {
	for _, events := range l.watches {
		events.Stop()
	}
	l.watches = nil
}

// informer lists with the options of client-go's reflector. A server may ignore their limit, as Kubernetes does.
func (l *load) informer(count int) func() {
	stored := l.pods()
	return func() {
		for i := range count {
			pods := l.clients.at(i).Pods(stored[0].Namespace)
			page := must(pods.List(ctx, meta.ListOptions{ResourceVersion: "0", Limit: 500}))
			items := page.Items
			for page.Continue != "" {
				page = must(pods.List(ctx, meta.ListOptions{Continue: page.Continue, Limit: 500}))
				items = append(items, page.Items...)
			}
			expect(len(items) == len(stored), "the list has %d pods instead of %d", len(items), len(stored))
			for j, want := range stored {
				expectPod(&items[j], want)
			}
		}
	}
}

// list asks for a consistent list without pagination.
func (l *load) list(count int, mode compression) func() {
	if l.listed == nil {
		l.listed = l.createMaps(l.grantNamespace("list"), l.listSize)
	}
	namespace, clients := l.listed[0].Namespace, l.connect(len(l.urls), mode)
	return func() {
		for i := range count {
			items := must(clients.at(i).ConfigMaps(namespace).List(ctx, meta.ListOptions{})).Items
			expect(len(items) == 1+l.listSize && items[0].Name == rootCA, "the list has %d items instead of %s and %d others", len(items), rootCA, l.listSize)
			for j, want := range l.listed {
				expectMap(&items[1+j], want)
			}
		}
	}
}
