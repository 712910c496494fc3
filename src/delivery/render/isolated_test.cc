#include "delivery/render/isolated.h"

#include <doctest/doctest.h>

#include <cstring>
#include <thread>

#include "delivery/render/channel.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

// This program is the child, too.
__attribute__((constructor)) void enter_child(int argc, char** argv, char**) {
  if (argc > 1 && std::strcmp(argv[1], kChildCommand) == 0) child_main(argc, argv);
}

const Limits kSmall = Limits::for_memory(256 << 20);

tree::Tree chart_of(const std::string& data) {
  return tree::Tree::of(
      {{"Chart.yaml", "{apiVersion: v2, name: c, version: 1.0.0}"},
       {"blob", std::string("\0\xff", 2)},
       {"templates/a.yaml", "apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: a}\ndata:\n" + data}});
}

// A child that sends these messages, whatever it is told, and then does `then`.
std::vector<std::string> impostor(const std::vector<Json>& messages, const std::string& then = "exec sleep 1000") {
  std::string bytes, escaped;
  for (const Json& message : messages) {
    const std::string encoded = encode_message(message);
    const auto size = static_cast<uint32_t>(encoded.size());
    bytes.append(reinterpret_cast<const char*>(&size), sizeof size).append(encoded);
  }
  for (const unsigned char c : bytes) escaped += {'\\', char('0' + c / 64), char('0' + c / 8 % 8), char('0' + c % 8)};
  return {"/bin/sh", "-c", "exec >&0; say() { printf '" + escaped + "'; }; say; " + then};
}

std::string failure_of(const IsolatedRenderer& renderer) {
  const auto out = renderer.render(chart_of(""), {}, {});
  return out ? "" : out.error().message;
}

TEST_CASE("isolated: the result is that of render(), with all that only the cluster knows") {
  const tree::Tree files = chart_of(R"(
  bytes: {{ print .Values.bytes (.Files.Get "blob") | b64enc }}
  numbers: {{ list .Values.numbers (kindOf (index .Values.numbers 0)) | toJson }}
  found: {{ (lookup "v1" "Secret" "n" "s").name }}
  missing: {{ lookup "v1" "Secret" "n" "none" | len }}
  password: {{ randAlphaNum 9 }}
  key: {{ (genCA "a" 1).Cert | sha256sum }}
  now: {{ now | unixEpoch }}
  release: {{ toJson .Release }}
  cluster: {{ .Capabilities.KubeVersion.Version }} {{ .Capabilities.APIVersions.Has "example.com/v1" }}
)");
  const Recipe recipe{.target_namespace = "shop",
                      .variables = {{"site", "north"}},
                      .release_name = "till",
                      .values = {{"bytes", "\xfe\x01"}, {"numbers", {1.0, -2, UINT64_MAX, nullptr, "${site}"}}}};
  const Cluster cluster{.kube_version = "v1.30.1",
                        .api_versions = {"example.com/v1"},
                        .is_namespaced = [](auto&, auto& kind) { return std::optional(kind != "Widget"); },
                        .lookup = [](auto& version, auto& kind, auto& ns, auto& name) -> Result<Json> {
                          if (name == "none") return Error(Reason::kNotFound, "no");
                          return Json{{"name", version + kind + ns + name}};
                        },
                        .release_revision = 3,
                        .seed = "\xff seed",
                        .now = WallTime(seconds(1'800'000'000))};
  const auto here = render(files, recipe, cluster), there = IsolatedRenderer(kSmall).render(files, recipe, cluster);
  if (!here) FAIL(here.error().message);
  if (!there) FAIL(there.error().message);
  CHECK(json::str(there->objects.at(0), {"data", "found"}) == "v1Secretns");
  CHECK(encode_message(there->objects) == encode_message(here->objects));
  CHECK(there->origins == here->origins);
  CHECK(there->files == here->files);
  CHECK(there->format == Format::kHelm);
  CHECK(!there->repeatable);
}

TEST_CASE("isolated: an error keeps its reason, and shows no secret however long that is") {
  const IsolatedRenderer renderer(kSmall);
  CHECK(renderer.render(chart_of(""), {.path = "nowhere"}, {}).error().is(Reason::kNotFound));
  const std::string secret(100'000, 's');
  const auto out = renderer.render(chart_of("{{ fail .Values.a }}"), {.values = {{"a", secret}}}, {}, {secret});
  CHECK(out.error().message.ends_with("(hidden)"));
  CHECK(out.error().message.find("ssss") == std::string::npos);
}

TEST_CASE("isolated: whatever a child does, it comes to an error that says so") {
  const Json object = {{"apiVersion", "v1"}, {"kind", "A"}, {"metadata", {{"name", std::string(5000, 'a')}}}};
  const std::pair<std::vector<std::string>, const char*> cases[] = {
      {impostor({}, "kill -SEGV $$"), "has crashed (signal 11)"},
      {impostor({}, "kill -KILL $$"), "runs out of memory"},
      {impostor({{{"object", object}}}, "exit 0"), "has crashed (exit code 0)"},
      {impostor({}, "exec cat /dev/zero"), "malformed"},
      {impostor({}, "exec yes"), "more than 16 MiB"},
      {impostor({{{"object", object}}}, "while say; do :; done"), "more than 16 MiB"},
      {impostor({{{"object", 1}}}), "no Kubernetes object"},
      {impostor({{{"object", {{"apiVersion", "v1"}, {"kind", "List"}, {"items", {object, object}}}}}}, "exit 0"),
       "has sent a List"},
      {impostor({Json::array()}), "unknown"},
  };
  for (const auto& [command, says] : cases) {
    const std::string said = failure_of(IsolatedRenderer(kSmall, command));
    CHECK_MESSAGE(said.find(says) != said.npos, said);
  }
}

TEST_CASE("isolated: a variable makes no List, and an origin is short") {
  const auto files = tree::Tree::of({{"a.yaml", "{apiVersion: v1, kind: '${K}', metadata: {name: a}, items: []}"}});
  const auto list = IsolatedRenderer(kSmall).render(files, {.variables = {{"K", "List"}}}, {});
  CHECK(list.error().message == "a.yaml:1: a variable cannot make a List of an object");

  const Json object = {{"apiVersion", "v1"}, {"kind", "A"}, {"metadata", {{"name", "a"}}}};
  const auto child = impostor({{{"object", object}, {"origin", std::string(5000, 'o')}}, {{"files", Json::array()}}});
  CHECK(IsolatedRenderer(kSmall, child).render(files, {}, {}).value().origins.at(0).size() == 1024);
}

TEST_CASE("isolated: time runs out for one that is silent, and for one that asks and never listens") {
  Limits brief = kSmall;
  brief.time = seconds(1);
  const Json question = {{"ask", "file"}, {"words", {"blob"}}};
  for (const auto& command : {impostor({}), impostor({question}, "while say; do :; done")})
    CHECK(failure_of(IsolatedRenderer(brief, command)) == "rendering takes more than 1 s");
}

TEST_CASE("isolated: stop() ends a rendering") {
  IsolatedRenderer renderer(kSmall, impostor({}));
  CHECK(!renderer.stopped());
  const std::jthread stopper([&] { renderer.stop(); });
  CHECK(failure_of(renderer) == "the server stops");
  CHECK(renderer.stopped());
}

TEST_CASE("channel: a message that is cut short, too deep or too heavy is refused") {
  const auto decoded = [](const std::string& bytes, size_t room = 1 << 20) { return decode_message(bytes, room); };
  const Json value = {{"a", {1, -1, 0.5, true, nullptr, "text", Json::object()}}};
  const std::string bytes = encode_message(value);
  CHECK(*decoded(bytes) == value);
  for (size_t size = 0; size < bytes.size(); ++size) CHECK(!decoded(bytes.substr(0, size)));
  CHECK(!decoded(bytes + '\0'));
  CHECK(decoded(bytes, 900).error().is(Reason::kRequestEntityTooLarge));
  CHECK(decoded(encode_message(std::string(100, 'a')), 300));
  CHECK(!decoded(encode_message(std::string(100, '\1')), 300));
  Json deep;
  for (int i = 0; i < 500; ++i) deep = Json::array({std::move(deep)});
  CHECK(!decoded(encode_message(deep)));
}

}  // namespace
}  // namespace skerry::render
