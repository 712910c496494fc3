// A node that lost its power behind a link that drops every packet: its pods run again, with all that they mount,
// and what the server did not hear of arrives when the link is back. `BENCHES=offline make bench` measures how soon.
#include <doctest/doctest.h>
#include <unistd.h>

#include <chrono>

#include "harness/cluster.h"
#include "lib/base/clock.h"

using namespace skerry;
using namespace skerry::test;

namespace {

constexpr int kPods = 10;

// Ends unless all that it mounts has something in it.
std::string pod(int i, const std::string& marker) {
  return "apiVersion: v1\nkind: Pod\nmetadata: {name: p" + std::to_string(i) + R"(}
spec:
  nodeName: node-2
  terminationGracePeriodSeconds: 0
  volumes:
  - {name: settings, configMap: {name: settings}}
  - {name: hush, secret: {secretName: hush}}
  containers:
  - name: c
    image: skerry.local/busybox:1
    imagePullPolicy: IfNotPresent
    volumeMounts: [{name: settings, mountPath: /settings}, {name: hush, mountPath: /hush}]
    command: [sh, -c, "test -s /var/run/secrets/kubernetes.io/serviceaccount/token -a -s /settings/a -a -s /hush/b && exec sleep )" +
         marker + "\"]\n---\n";
}

// Those of the agent's disk, a month older.
std::string age_tokens(const Machine& m) {
  const char* program =
      "import json,sqlite3,sys\n"
      "db=sqlite3.connect(sys.argv[1])\n"
      "rows=db.execute(\"select key,value from object where collection='note' and key like 'token/%'\").fetchall()\n"
      "for key,value in rows:\n"
      "  note=json.loads(bytes(value))\n"
      "  note['begin']-=30*86400\n"
      "  db.execute(\"update object set value=? where collection='note' and key=?\",(json.dumps(note).encode(),key))\n"
      "db.execute(\"delete from sum where collection='note' and key like 'token/%'\")\n"  // as the last version wrote
                                                                                          // them
      "db.commit()\n"
      "print(len(rows),end='')\n";
  return m.run({"python3", "-c", program, m.data_dir() + "/agent/mirror.db"}).out;
}

std::string of_all(const std::string& one) {
  std::string all;
  for (int i = 0; i < kPods; ++i) all += (i > 0 ? " " : "") + one;
  return all;
}

}  // namespace

TEST_CASE("offline: a link that drops every packet keeps no pod from starting, and nothing is lost for the server") {
  if (!can_run_nodes()) return;
  Cluster c({"--node-monitor-grace-period=3s", "--node-status-update-frequency=500ms"});
  Machine agent(c.lan, "node-2");
  const std::string url = "https://" + c.server.ip() + ":6443";
  const std::vector<std::string> flags = {"--node-status-update-frequency=500ms"};
  agent.start_agent(url, c.token(), flags);
  c.wait_node("node-2");
  const std::string marker = std::to_string(3000000 + getpid());
  std::string yaml =
      "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {a: one}\n---\n"
      "apiVersion: v1\nkind: Secret\nmetadata: {name: hush}\nstringData: {b: two}\n---\n";
  for (int i = 0; i < kPods; ++i) yaml += pod(i, marker);
  c.apply(yaml);
  const auto processes = [&] { return run({"pgrep", "-xf", "sleep " + marker}).out; };
  const auto all_run = [&] {
    const std::string pids = processes();
    return std::count(pids.begin(), pids.end(), '\n') == kPods;
  };
  const auto ready = [&] { return c.jsonpath("node/node-2", "{.status.conditions[?(@.type==\"Ready\")].status}"); };
  const auto restarts = [&] {
    return c.jsonpath("pods", "{.items[*].status.containerStatuses[?(@.ready==true)].restartCount}");
  };
  const auto token = [&] {
    return c.kubectl({"exec", "p0", "--", "cat", "/var/run/secrets/kubernetes.io/serviceaccount/token"}).out;
  };
  wait_for("the pods", [&] { return all_run() && restarts() == of_all("0"); });
  const std::string old_token = token();
  REQUIRE(!old_token.empty());

  c.lan.cut(agent.ip());
  agent.power_cut();
  REQUIRE(processes().empty());
  CHECK(age_tokens(agent) == std::to_string(kPods));
  agent.start_agent(url, "", flags);
  wait_for("the pods to run again", all_run);
  const std::string running = processes();
  wait_for("the server to give up the node", [&] { return ready() == "Unknown"; });

  const auto time = [] { return SystemClock().now(); };
  const WallTime ran = time();
  wait_for("events' times, which have no fractions, to tell before from after",
           [&] { return time() - ran > std::chrono::seconds(2); });
  const std::string mended = format_rfc3339(time());
  c.lan.mend();
  wait_for("the node to be ready", [&] { return ready() == "True"; });
  wait_for("the statuses", [&] { return restarts() == of_all("1"); });
  // What happened while nobody heard it, with the time at which it did.
  wait_for("the events", [&] {
    const Json events = Json::parse(c.must({"get", "events", "-o", "json", "--field-selector", "reason=Started"}));
    return std::count_if(events["items"].begin(), events["items"].end(), [&](const Json& e) {
             return e["lastTimestamp"] < mended && e["metadata"]["creationTimestamp"] >= mended;
           }) == kPods;
  });
  wait_for("tokens that are good", [&] { return token() != old_token; });
  CHECK(processes() == running);
  CHECK(restarts() == of_all("1"));
}
