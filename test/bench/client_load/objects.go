package main

import (
	"fmt"
	"math/rand/v2"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// Every namespace has this ConfigMap. Lists have it before the benchmark's own objects.
const rootCA = "kube-root-ca.crt"

func named(name string) meta.ObjectMeta { return meta.ObjectMeta{Name: name} }

// objectName returns names that sort in the order of their indexes.
func objectName(index int) string { return fmt.Sprintf("object-%07d", index) }

func randomText(length int) string {
	const alphabet = "0123456789abcdefghijklmnopqrstuvwxyz"
	text := make([]byte, length)
	for i := range text {
		text[i] = alphabet[rand.IntN(len(alphabet))]
	}
	return string(text)
}

func newConfigMap(index int) *core.ConfigMap {
	return &core.ConfigMap{ObjectMeta: named(objectName(index)), Data: map[string]string{"value": randomText(1024)}}
}

// newPod returns a pod that no scheduler is responsible for, so only the benchmark changes it.
func newPod(index int) *core.Pod {
	app := fmt.Sprint("app-", index%30)
	container := core.Container{
		Name:           "app",
		Image:          "registry.example/" + app + ":1",
		Ports:          []core.ContainerPort{{ContainerPort: 8080}},
		ReadinessProbe: &core.Probe{ProbeHandler: core.ProbeHandler{HTTPGet: &core.HTTPGetAction{Port: intstr.FromInt32(8080)}}},
		Resources: core.ResourceRequirements{Requests: core.ResourceList{
			core.ResourceCPU:    resource.MustParse("10m"),
			core.ResourceMemory: resource.MustParse("16Mi"),
		}},
	}
	for i := range 6 {
		container.Env = append(container.Env, core.EnvVar{Name: fmt.Sprint("SETTING_", i), Value: randomText(12)})
	}
	return &core.Pod{
		ObjectMeta: meta.ObjectMeta{Name: objectName(index), Labels: map[string]string{"app": app}},
		Spec:       core.PodSpec{SchedulerName: "none", ServiceAccountName: controller, Containers: []core.Container{container}},
	}
}
