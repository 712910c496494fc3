#include "autonomy_witness.h"

#include "kube/api/autonomy.h"
#include "kube/api/pod.h"

namespace skerry::sim {

void AutonomyWitness::follow(registry::Registry& registry) {
  using Moment = registry::Registry::Moment;
  registry.observe(api::kNodes, Moment::kFirst, [this](const registry::Event& event, auto&) {
    if (event.after) see_node(*event.after);
  });
  registry.observe(api::kPods, Moment::kFirst, [this](const registry::Event& event, auto&) {
    if (event.before && event.after) see_pod(*event.before, *event.after);
  });
  for (auto& node : registry.objects(api::kNodes)) see_node(*node);
}

void AutonomyWitness::see_node(const api::Object& node) {
  Seen& seen = nodes_[node.meta().name];
  const std::string word = api::may_speak_of_autonomy(node) ? api::autonomy_text(node.json()) : "";
  if (word != api::autonomy_text(seen.word)) {
    seen.word["metadata"]["annotations"][api::kAutonomy] = word;
    seen.said_since = now();
  }
  if (node.bytes()->find("NodeStatusUnknown") == std::string::npos) seen.silent_since = -1;
  else if (seen.silent_since < 0) seen.silent_since = now();
}

void AutonomyWitness::see_pod(const api::Object& before, const api::Object& after) {
  const auto is_new = [&](std::string_view text) {
    return after.bytes()->find(text) != std::string::npos && before.bytes()->find(text) == std::string::npos;
  };
  const std::string node = api::node_of_pod(after), pod = "pod " + after.meta().name;
  if (is_new("\"Fenced\"") && is_at_ease(node)) fail(pod + " is fenced, and nothing kept its node from the server");
  if (!is_new("DeletionByTaintManager")) return;
  const Seen& seen = nodes_[node];
  const auto autonomy = api::autonomy_of(after.json(), seen.word);
  // A controller may have decided a moment before the word was said.
  if (!autonomy || seen.silent_since < 0 || now() - seen.said_since < kMinute) return;
  if (!autonomy->time) fail(pod + " is evicted from a silent node, though it is to be kept");
  if (now() - seen.silent_since < autonomy->time->count() * kSecond)
    fail(pod + " is evicted after" + show(now() - seen.silent_since) + " of silence, before its time");
}

}  // namespace skerry::sim
