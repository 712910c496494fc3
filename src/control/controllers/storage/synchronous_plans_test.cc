// The pure decisions about synchronous volumes. Nodes have names of one letter.
#include <doctest/doctest.h>

#include "control/controllers/storage/copy_report.h"
#include "control/controllers/storage/failover_plan.h"
#include "control/controllers/storage/failure_timers.h"
#include "control/controllers/storage/record_plan.h"
#include "control/controllers/storage/restored_record.h"
#include "control/controllers/storage/synchronous_volume.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::controllers {
namespace {

using api::replication::Record;

Json sample_with(const std::string& base, const std::string& patch = "") {
  Json value = *json::parse_yaml("{" + base + "}");
  const auto changes = json::parse_yaml("{" + patch + "}");
  REQUIRE_MESSAGE(changes.has_value(), patch);
  value.merge_patch(*changes);
  return value;
}

CopyHost sample_host(const std::string& name, const std::string& patch = "") {
  return CopyHost::of(*api::Object::from_json(sample_with(
      "metadata: {name: '" + name + "', annotations: {skerry.io/synchronous-volumes: 'true'}}, status: {" +
          "conditions: [{type: Ready, status: 'True'}], addresses: [{type: InternalIP, address: 10.0.0.1}]}",
      patch)));
}

// A name, followed by ? if it is not ready, or by ! if it is also out of service.
CopyHosts sample_hosts(const std::string& text) {
  CopyHosts hosts;
  for (const std::string_view word : split(text, ' ')) {
    CopyHost& host = hosts[std::string(1, word[0])] = sample_host(std::string(1, word[0]));
    host.ready = word.size() == 1;
    host.out_of_service = word.ends_with('!');
  }
  return hosts;
}

// A name, followed by: = in sync, ~ syncing, + no ID, - removing, ! problem, P primary, M mounted. A word "blank" says
// that the volume is not formatted.
Record sample_record(const std::string& text) {
  Record record{.version = 1, .formatted = true};
  for (const std::string_view word : split(text, ' ')) {
    const auto has = [&](char flag) { return word.find(flag) != std::string_view::npos; };
    if (word == "blank") record.formatted = false;
    else
      record.copies.push_back({.node = std::string(1, word[0]),
                               .id = has('+') ? "" : "id",
                               .in_sync = has('='),
                               .syncing = has('~'),
                               .removing = has('-'),
                               .problem = has('!') ? "full" : ""});
    if (has('P')) record.primary = word.substr(0, 1);
    record.attached |= has('M');
  }
  return record;
}

Json sample_volume(const std::string& record) {
  Json volume = sample_with("spec: {accessModes: [ReadWriteOnce], csi: {driver: synchronous.skerry.io}}");
  api::replication::set_record(volume, sample_record(record));
  return volume;
}

}  // namespace

TEST_CASE("synchronous volumes: an accepted loss continues from the newest whole copy") {
  const auto survivor = [](const std::string& record, api::replication::Reports reports) {
    const RecordFacts facts{.loss_accepted = true, .reports = std::move(reports)};
    const Record next = plan_record(sample_record(record), sample_hosts("a b c"), facts).record;
    const auto copy = std::ranges::find(next.copies, true, &api::replication::Copy::in_sync);
    return copy == next.copies.end() ? "none" : copy->node + " " + copy->id + copy->problem;
  };
  const api::replication::Report older{.id = "id", .in_sync_version = 5};
  CHECK(survivor("a=! b c", {{"b", older}, {"c", {.id = "id", .in_sync_version = 6}}}) == "c id");
  CHECK(survivor("a=! b c", {{"b", {.id = "id", .in_sync_version = 6, .is_partial = true}}, {"c", older}}) == "c id");
  CHECK(survivor("a=! b", {{"a", {.id = "new", .is_blank = true}}, {"b", {.id = "id", .is_blank = true}}}) == "none");
  CHECK(survivor("a=! b- c~", {{"b", {.set_aside = {"old"}}}}) == "c id");
  CHECK(survivor("a=!", {{"a", {.id = "new"}}}) == "a new");
}

TEST_CASE("synchronous volumes: a restored record waits for each copy that may know a newer one") {
  const Record record = sample_record("a= b= c");
  Json volume = sample_volume("a= b= c");
  volume["metadata"]["annotations"][api::replication::kRestored] = "1000";
  const api::replication::Report answer{.id = "id", .restored = "1000", .record = record};
  const auto awaited = [&](const api::replication::Reports& reports) {
    api::replication::set_reports(volume, reports);
    return join(awaited_copies(volume, record), " ");
  };
  CHECK(awaited({{"a", answer}, {"b", answer}}).empty());
  CHECK(awaited({{"a", answer}, {"b", {.id = "wiped", .restored = "1000", .record = record}}}) == "c");
  CHECK(awaited({{"a", answer}, {"b", {.id = "id", .restored = "999", .record = record}}}) == "b c");
  CHECK(awaited({{"a", answer}, {"b", {.is_blank = true, .restored = "1000", .record = record}}}) == "c");
  CHECK(awaited({{"a", answer}}) == "b c");
  CHECK(join(awaited_copies(volume, sample_record("a= b= c-")), " ") == "b c");
  CHECK(awaited_copies(volume, sample_record("a= c-")).empty());
  CHECK(confirm_restored_record(volume, record, RestoreWait::kContinues) == volume);
  CHECK(awaits_only_earlier_versions(volume, record, sample_hosts("a b c"), WallTime(seconds(2000))));
  CHECK_FALSE(awaits_only_earlier_versions(volume, record, sample_hosts("a b? c"), WallTime(seconds(2000))));
  CHECK_FALSE(awaits_only_earlier_versions(volume, record, sample_hosts("a b c"), WallTime(seconds(1001))));
  CHECK(api::replication::record_of(confirm_restored_record(volume, record, RestoreWait::kLeftToNodes)).value() ==
        record);
  CHECK(api::replication::record_of(confirm_restored_record(volume, record, RestoreWait::kLossAccepted))->lineage == 1);

  const auto lineage_after = [&](const api::replication::Report& of_a) {
    api::replication::set_reports(volume, {{"a", of_a}, {"b", answer}, {"c", answer}});
    return api::replication::record_of(confirm_restored_record(volume, record, RestoreWait::kContinues))->lineage;
  };
  CHECK(lineage_after(answer) == 0);
  CHECK(lineage_after({.id = "wiped", .is_blank = true, .restored = "1000", .record = record}) == 0);
  CHECK(lineage_after({.id = "lost its state", .restored = "1000", .record = record}) == 1);
}

TEST_CASE("synchronous volumes: the server changes a record only where that loses no data") {
  const struct {
    std::string before, hosts;
    RecordFacts facts;
    std::string after;
    int64_t term = 0, lineage = 0;
  } cases[] = {
      {"a=PM b= c=", "a b c d", {}, "a=PM b= c="},
      // Missing copies are added on nodes that are ready.
      {"a=PM", "a b? c d e", {}, "a=PM c+ d+"},
      {"a=PM", "a b c", {.wanted_copies = 2}, "a=PM b+"},
      {"blank a+", "a b", {.has_source = true}, "blank a+"},
      {"a=PM", "a b", {.has_source = true}, "a=PM b+"},
      // A node has left the cluster.
      {"a=PM b= c=", "a b d", {}, "a=PM b= d+"},
      {"a=PM b=", "b", {.users = {"a"}}, "b=", 1},
      {"a=PM b", "b c", {}, "a=PM b"},
      {"a=P b=", "c", {}, "a=P b="},
      {"a=P b=!", "b c", {}, "a=P b=!"},
      {"blank a=P b", "b", {}, "blank b", 1, 1},
      // The primary's node has failed.
      {"a=PM b= c~", "a? b c", {}, "a= b= c", 1},
      {"a=PM b=", "a? b", {.users = {"a"}}, "a=PM b="},
      {"a=PM b=", "a! b", {.users = {"a"}}, "a= b=", 1},
      {"a=PM b", "a! b", {}, "a=PM b"},
      {"a=PM b=", "a? b?", {}, "a=PM b="},
      // A copy is overdue.
      {"a=PM b= c", "a b c? d", {.overdue = {"c"}}, "a=PM b= c- d+"},
      {"a=PM b= c", "a b c? d?", {.overdue = {"c"}}, "a=PM b= c"},
      {"a=PM b! c!", "a b c d", {.overdue = {"b", "c"}}, "a=PM b!- c! d+"},
      {"a=PM b= c=", "a? b c d", {.users = {"a"}, .overdue = {"a"}}, "a=PM b= c="},
      {"a=P b= c=", "a? b c d", {.overdue = {"a"}}, "a- b= c= d+", 1},
      {"a= b c", "a? b? c d", {.overdue = {"a", "b"}}, "a= b c"},
      // A replaced copy is needed again.
      {"a=PM b-", "a b", {.wanted_copies = 2}, "a=PM b"},
      {"a=PM b-", "a b?", {.wanted_copies = 2}, "a=PM b-"},
      {"a=PM b- c", "a b c?", {.wanted_copies = 2, .overdue = {"c"}}, "a=PM b c-"},
      {"a=PM b!- c", "a b c?", {.wanted_copies = 2, .overdue = {"c"}}, "a=PM b! c-"},
      {"a=PM b!- c!", "a b c", {.wanted_copies = 2, .overdue = {"c"}}, "a=PM b!- c!"},
      {"a=PM b-", "a b", {.placement = {.topologies = Json::array({Json::object()})}}, "a=PM b-"},
      {"a=PM b- c~", "b c", {.wanted_copies = 2}, "a=PM b c~"},
      {"a=P b- c=", "a? b? c?", {.wanted_copies = 2}, "a=P b c="},
      {"a=P b c=", "a b? c", {.wanted_copies = 2}, "a=P b- c="},
      {"blank b- c+", "b?", {}, "blank b"},
      {"a- b-", "a b", {}, "a- b-"},
      // The user accepts a loss.
      {"a=PM b c", "a b c", {.loss_accepted = true}, "a=PM b c"},
      {"a=PM b~ c", "b c", {.loss_accepted = true}, "b c=", 1, 1},
      {"a=!P b+", "a b", {.loss_accepted = true}, "blank a! b+", 1, 1},
      {"a=P b- c~", "b c", {.loss_accepted = true}, "b= c", 1, 1},
      {"a=P", "b c", {.loss_accepted = true}, "blank b+ c+", 1, 1},
      // The volume is deleted.
      {"a=PM b~ c=", "a b? d", {.to_delete = true}, "a- b-", 1},
      {"a- b-", "a b", {.to_delete = true}, "a- b-"},
  };
  for (const auto& one : cases) {
    INFO(one.before << " on " << one.hosts);
    Record expected = sample_record(one.after);
    expected.version += one.after == one.before ? 0 : 1;
    expected.term = one.term;
    expected.lineage = one.lineage;
    const CopyHosts hosts = sample_hosts(one.hosts);
    const RecordPlan plan = plan_record(sample_record(one.before), hosts, one.facts);
    CHECK(json::dump(to_json(plan.record)) == json::dump(to_json(expected)));
    CHECK(api::replication::from_json(to_json(plan.record)).has_value());
    CHECK(plan_record(plan.record, hosts, one.facts).changes.empty());
  }
}

TEST_CASE("synchronous volumes: a copy's failures add up until it is in sync again") {
  FailureTimers timers;
  const auto time_left = [&](int now_s, const std::string& record) {
    const auto [overdue, next] =
        timers.update(sample_record(record), sample_hosts("a b c"), MonoTime(seconds(now_s)), seconds(600));
    return overdue.contains("b") ? -1 : next / seconds(1);
  };
  CHECK(time_left(0, "a= b!") == 600);
  CHECK(time_left(320, "a= b~") == 0);
  CHECK(time_left(5000, "a= b!") == 280);
  CHECK(time_left(5280, "a= b!") == -1);
  CHECK(time_left(5290, "a= b~") == 0);
  CHECK(time_left(5300, "a= b=") == 0);
  CHECK(time_left(5310, "a= b!") == 600);
  CHECK(time_left(5310, "a= b") == 0);
  CHECK(time_left(6000, "a= b c-!") == 0);
  CHECK(time_left(7000, "a= b c-") == 600);
  CHECK_MESSAGE(time_left(7600, "a= b c-") == -1, "a copy that never starts to fill gives way to the replaced one");
}

TEST_CASE("synchronous volumes: a site is a zone, or else a LAN") {
  const auto at = [](const std::string& ip, const std::string& external = "x") {
    return "status: {addresses: [{type: InternalIP, address: '" + ip + "'}, {type: ExternalIP, address: " + external +
           "}]}";
  };
  const std::string north = "metadata: {labels: {topology.kubernetes.io/zone: north}}";
  const struct {
    std::string a, b;
    bool same;
  } cases[] = {{"", at("10.0.0.200"), true},
               {"", at("10.0.1.2"), false},
               {at("fd00::1"), at("fd00::2:1"), true},
               {at("10.0.0.1", "192.0.2.1"), at("10.0.0.2", "192.0.2.2"), false},
               {north, "", false},
               {north, north + ", " + at("10.0.1.2"), true}};
  for (const auto& one : cases)
    CHECK_MESSAGE(is_same_site(sample_host("a", one.a), sample_host("b", one.b)) == one.same,
                  one.a << " and " << one.b);
}

TEST_CASE("synchronous volumes: spare nodes are eligible, and ordered by whether they could run the pod") {
  CopyHosts hosts = sample_hosts("a b? g h");
  hosts["c"] = sample_host("c", "spec: {unschedulable: true}");
  hosts["d"] = sample_host("d", "spec: {taints: [{key: k, effect: NoSchedule}]}");
  hosts["e"] = sample_host("e", "metadata: {labels: {kubernetes.io/arch: arm}}");
  hosts["f"] = sample_host("f", "metadata: {annotations: null}");
  CopyPlacement placement{.load = [](const std::string& node) -> size_t { return node == "g" ? 1 : 0; }};
  const auto order = [&] {
    std::string names;
    for (const CopyHost* host : spare_hosts(sample_record("a="), hosts, placement)) names += host->name;
    return names;
  };
  CHECK(order() == "hgedcb");
  placement.pod = sample_with("spec: {tolerations: [{key: k, operator: Exists}]}");
  CHECK(order() == "dhgecb");
  placement.topologies = *json::parse_yaml("[{matchLabelExpressions: [{key: kubernetes.io/arch, values: [arm]}]}]");
  CHECK(order() == "e");
}

TEST_CASE("synchronous volumes: nodes with space for the volume come first, and then those with the most") {
  CopyHosts hosts = sample_hosts("a e");
  for (const auto& [name, free] : {std::pair("b", "0"), {"c", "2097152"}, {"d", "9000000"}})
    hosts[name] = sample_host(name, std::string("metadata: {annotations: {skerry.io/storage-free: '") + free + "'}}");
  std::string order;
  for (const CopyHost* host : spare_hosts(sample_record("a="), hosts, {.bytes = 8 << 20})) order += host->name;
  CHECK(order == "decb");
  CHECK(lack_of_space(sample_record("a= b- c= d="), hosts, 8 << 20) == "node c has 2Mi free");
  CHECK(lack_of_space(sample_record("a= b- c= d="), hosts, 1 << 20).empty());
}

TEST_CASE("synchronous volumes: a pod leaves a node that cannot mount, unless no node can") {
  CopyHosts hosts = sample_hosts("a b c");
  const auto moves = [&] {
    return !failover_cause(with_mount_failures(sample_record("a=PM b= c"), "v", hosts), "a", hosts).empty();
  };
  hosts["a"].mount_failures["other"] = "error";
  CHECK(!moves());
  hosts["a"].mount_failures["v"] = "error";
  CHECK(moves());
  hosts["b"].mount_failures["v"] = "error";
  CHECK(!moves());
}

TEST_CASE("synchronous volumes: a claim gets its copies, or an error that names the cause") {
  const struct {
    std::string spec, parameters, source, expected;
  } cases[] = {
      {"", "", "", "copies: bac"},
      {"accessModes: [ReadWriteOncePod], resources: {requests: {storage: 4Ti}}", "copies: '2'", "", "copies: ba."},
      {"", "", "b", "copies: b."},
      {"", "", "c", "the data source is on node \"c\""},
      {"volumeMode: Block", "", "", "volumeMode Filesystem"},
      {"accessModes: [ReadOnlyMany]", "", "", "not ReadOnlyMany"},
      {"selector: {matchLabels: {a: b}}", "", "", "spec.selector"},
      {"resources: {requests: {storage: 4097Gi}}", "", "", "at most 4Ti"},
      {"", "copies: '1'", "", "not \"1\""},
      {"", "replaceAfter: soon", "", "not \"soon\""},
      {"", "replicas: '2'", "", "unknown parameter \"replicas\""}};
  for (const auto& one : cases) {
    const Json claim =
        sample_with("metadata: {uid: u}, spec: {resources: {requests: {storage: 1Gi}}}", "spec: {" + one.spec + "}");
    const auto volume = synchronous_volume(claim, sample_with("parameters: {" + one.parameters + "}"), "b",
                                           sample_hosts("a b c d"), {}, {.node = one.source});
    std::string got = volume ? "copies: " : volume.error().message;
    if (volume)
      for (const Record record = *api::replication::record_of(*volume); const auto& copy : record.copies)
        got += copy.node;
    CHECK_MESSAGE((got + ".").find(one.expected) != std::string::npos, got);
  }
}

TEST_CASE("synchronous volumes: a fenced pod is deleted only if that lets it run elsewhere") {
  const std::string deleting = "deletionTimestamp: '2030-01-01T00:00:00Z'";
  const std::string on_a =
      "nodeAffinity: {required: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: "
      "[a]}]}]}}";
  const struct {
    std::string record, hosts, pod, other_volume, expected;
    bool pinned = false;
  } cases[] = {
      {"a=PM b=", "a? b", "", "", "stays silent"},
      {"a= b=PM", "a b", "", "", "stays silent"},
      {"blank a+ b+", "a b", "", "", "stays silent"},
      {"a=P b", "a? b", "", "", "stays silent"},
      {"a b=P", "a b", "", "", "is deleted"},
      {"b=P", "a b", "", "", "is deleted"},
      {"a=P b=", "a? b", "", "", "is deleted"},
      {"blank a+ b+", "b", "", "", "is deleted"},
      {"a b=P", "a b", "metadata: {annotations: {skerry.io/autonomy: keep}}", "", "is deleted"},
      {"a b=P", "a b", "status: {phase: Succeeded}", "", "stays silent"},
      {"a b=P", "a b", "metadata: {ownerReferences: null}", "", "no controller"},
      {"a b=P", "a b", "metadata: {ownerReferences: null, " + deleting + "}", "", "is deleted"},
      {"a b=P", "a b", "metadata: {deletionGracePeriodSeconds: 0, " + deleting + "}", "", "stays silent"},
      {"a b=P", "a b?", "", "", "no other node"},
      {"a b=P", "a b", "", "", "no other node", true},
      {"a b=P", "a b", "spec: {nodeSelector: {only: a}}", "", "no other node"},
      {"a b=P", "a b", "", "local: {path: /x}, " + on_a, "no other node"},
      {"a b=P", "a b", "", "accessModes: [ReadWriteMany], nfs: {}", "is deleted"},
      {"a b=P", "a b", "", "accessModes: [ReadWriteOnce], iscsi: {}", "other is ReadWriteOnce"},
      {"a b=P", "a b", "spec: {volumes: [{name: disk, iscsi: {}}]}", "", "disk is ReadWriteOnce"},
  };
  for (const auto& one : cases) {
    std::vector<PodVolume> volumes = {{"data", sample_volume(one.record)}};
    if (!one.other_volume.empty()) volumes.push_back({"other", sample_with("spec: {" + one.other_volume + "}")});
    const Json pod =
        sample_with("metadata: {name: p, ownerReferences: [{controller: true}]}, spec: {nodeName: a}", one.pod);
    const FailoverPlan plan = plan_failover(pod, volumes, sample_hosts(one.hosts), one.pinned);
    INFO(one.record << " on " << one.hosts << " " << one.pod << one.other_volume << ": " << plan.message);
    using Action = FailoverPlan::Action;
    const Action action = one.expected == "stays silent" ? Action::kNone
                          : one.expected == "is deleted" ? Action::kDelete
                                                         : Action::kBlocked;
    CHECK(plan.action == action);
    if (action != Action::kNone) CHECK(plan.message.find(one.expected) != std::string::npos);
  }
}

TEST_CASE("synchronous volumes: the claim shows each copy, and a second report changes nothing") {
  const struct {
    std::string record, hosts, conditions, events, message;
  } cases[] = {
      {"blank a+ b+", "a b", "Replicated", "", "0 of 2 copies in sync: a Pending, b Pending"},
      {"a=P b= c-", "a b c", "Replicated", "Normal InSync",
       "2 of 2 copies in sync: a InSync (primary), b InSync, c Removing"},
      {"a= b= c~", "a b c", "Replicated Degraded", "Normal Degraded",
       "2 of 3 copies in sync: a InSync, b InSync, c Syncing"},
      {"a= b! c", "a b c", "Replicated Degraded LastCopy", "Warning LastCopy",
       "1 of 3 copies in sync: a InSync, b Failed (full), c OutOfSync"},
      {"a= b=", "a b?", "Replicated Degraded LastCopy", "Warning LastCopy",
       "1 of 2 copies in sync: a InSync, b Offline"},
      {"a=", "a", "Replicated LastCopy", "Warning LastCopy",
       "1 of 1 copies in sync: a InSync. The class asks for 2, but no other node is eligible"},
      {"a= b", "b", "Replicated Degraded DataUnavailable", "Warning NoCopy Warning DataUnavailable",
       "0 of 2 copies in sync: a Offline, b OutOfSync"},
  };
  for (const auto& one : cases) {
    INFO(one.record);
    Json claim = sample_with("metadata: {name: data}");
    const auto report = [&](const char* now) {
      return report_copies(claim, sample_record(one.record), sample_hosts(one.hosts), 2, now);
    };
    std::vector<std::string> events, conditions;
    for (const CopyEvent& event : report("2030-01-01T00:00:00Z")) events.push_back(event.type + " " + event.reason);
    for (const Json& condition : claim["status"]["conditions"]) conditions.push_back(json::str(condition, "type"));
    CHECK(join(events, " ") == one.events);
    CHECK(join(conditions, " ") == one.conditions);
    CHECK(json::str(api::find_condition(claim, "Replicated"), "message") == one.message);
    const Json first = claim;
    CHECK(report("2030-01-02T00:00:00Z").empty());
    CHECK(claim == first);
    claim["metadata"]["annotations"]["skerry.io/accept-data-loss"] = "1893456000";
    CHECK(is_loss_accepted(claim) == one.conditions.ends_with("DataUnavailable"));
  }
}

}  // namespace skerry::controllers
