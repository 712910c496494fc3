#include "kube/api/apply/apply.h"

#include <doctest/doctest.h>

#include "kube/api/decode.h"

using namespace skerry;
using namespace skerry::api;

namespace {

struct OneVersion final : Versions {
  std::optional<MergeType> type(const std::string&) const override { return std::nullopt; }
  Json convert(const Json& object, const std::string&) const override { return object; }
};

// An object and its managers.
struct Live {
  const char* schema = "core/v1.ConfigMap";
  std::string version = "v1";
  Json object = nullptr;
  ManagedEntries managed = {};
  int seconds = 0;

  std::string now() {
    return "2030-01-01T00:00:" + std::string(seconds < 10 ? "0" : "") + std::to_string(seconds) + "Z";
  }
  Json nothing() const {
    Json empty = {{"apiVersion", version}, {"kind", "X"}};
    fill_always(*find_schema(schema), empty);
    return empty;
  }
  // "" or the conflict.
  std::string apply(const char* who, const char* config, bool force = false) {
    Json wanted = Json::parse(config);
    wanted["apiVersion"] = version;
    wanted["kind"] = "X";
    wanted["metadata"]["name"] = "x";
    ++seconds;
    const Json empty = nothing();
    auto done = api::apply(MergeType(*find_schema(schema)),
                           {.manager = {who, version, "", true},
                            .config = wanted,
                            .live = object.is_null() ? empty : object,
                            .nothing = empty,
                            .managed = managed,
                            .exists = !object.is_null(),
                            .force = force,
                            .now = now()},
                           OneVersion());
    if (!done) return done.error().message;
    object = std::move(done->object);
    managed = std::move(done->managed);
    return "";
  }
  void write(const char* who, const Json& made, const char* subresource = "") {
    ++seconds;
    const Json before = object.is_null() ? nothing() : object;
    managed = managed_after_write(std::move(managed), {who, version, subresource, false},
                                  compare(MergeType(*find_schema(schema)), &before, &made), before, made, OneVersion(),
                                  now());
    object = made;
  }
  std::string fields_of(const char* who) const {
    for (const ManagedEntry& e : managed)
      if (e.manager.name == who) return e.fields;
    return "";
  }
  std::string data() const { return json::dump(json::find(object, "data")); }
};

}  // namespace

TEST_CASE("apply: who applies owns, and what he leaves out goes") {
  Live a;
  CHECK(a.apply("one", R"({"data":{"a":"1","b":"2"}})") == "");
  CHECK(a.fields_of("one") == R"({"f:data":{"f:a":{},"f:b":{}}})");
  CHECK(a.apply("one", R"({"data":{"a":"1"}})") == "");
  CHECK(a.data() == R"({"a":"1"})");
  CHECK(a.apply("two", R"({"data":{"c":"3"}})") == "");
  CHECK(a.apply("one", R"({})") == "");
  CHECK(a.data() == R"({"c":"3"})");
  CHECK(a.managed.size() == 1);
}

TEST_CASE("apply: conflicts name who owns what, force takes it") {
  Live a;
  a.write("kubectl-create", {{"apiVersion", "v1"}, {"kind", "X"}, {"data", {{"a", "1"}, {"b", "2"}}}});
  CHECK(a.apply("one", R"({"data":{"a":"2"}})") ==
        R"(Apply failed with 1 conflict: conflict with "kubectl-create" using v1: .data.a)");
  CHECK(a.apply("two", R"({"data":{"b":"2"}})") == "");
  CHECK(a.apply("one", R"({"data":{"a":"2","b":"3"}})") ==
        "Apply failed with 3 conflicts: conflicts with \"kubectl-create\" using v1:\n- .data.a\n- .data.b\n"
        "conflicts with \"two\":\n- .data.b");
  CHECK(a.apply("one", R"({"data":{"a":"2","b":"3"}})", true) == "");
  CHECK(a.data() == R"({"a":"2","b":"3"})");
  CHECK(a.fields_of("kubectl-create") == R"({"f:data":{}})");
  CHECK(a.fields_of("two") == "");
}

TEST_CASE("apply: the creator of a map does not regain the keys that were taken from it by force") {
  Live a;
  a.write("kubectl-create", {{"apiVersion", "v1"}, {"kind", "X"}, {"data", {{"a", "1"}}}});
  CHECK(a.apply("one", R"({"data":{"a":"2","b":"2"}})", true) == "");
  CHECK(a.apply("one", R"({"data":{"a":"3"}})") == "");
  CHECK(a.data() == R"({"a":"3"})");
  CHECK(a.fields_of("kubectl-create") == R"({"f:data":{}})");
}

TEST_CASE("apply: what several own stays until the last of them lets go") {
  Live a;
  CHECK(a.apply("one", R"({"data":{"a":"1"}})") == "");
  CHECK(a.apply("two", R"({"data":{"a":"1"}})") == "");
  CHECK(a.apply("one", R"({"data":{"b":"2"}})") == "");
  CHECK(a.data() == R"({"a":"1","b":"2"})");
  CHECK(a.apply("two", R"({})") == "");
  CHECK(a.data() == R"({"b":"2"})");
  // Also what somebody else has written since.
  a.write("editor", [&] {
    Json made = a.object;
    made["data"]["b"] = "3";
    return made;
  }());
  CHECK(a.fields_of("one") == "");
  CHECK(a.apply("one", R"({})") == "");
  CHECK(a.data() == R"({"b":"3"})");
}

TEST_CASE("apply: elements of lists come and go by their keys") {
  Live a{.schema = "core/v1.Service"};
  CHECK(a.apply("one", R"({"spec":{"ports":[{"port":80,"name":"a"},{"port":81,"name":"b"}]}})") == "");
  a.object["spec"]["ports"][0]["protocol"] = "TCP";
  a.object["spec"]["ports"][1]["protocol"] = "TCP";
  CHECK(a.apply("two", R"({"spec":{"ports":[{"port":82,"name":"c"}]}})") == "");
  CHECK(a.apply("one", R"({"spec":{"ports":[{"port":81,"name":"b"}]}})") == "");
  CHECK(json::dump(a.object["spec"]["ports"]) == R"([{"name":"b","port":81,"protocol":"TCP"},{"name":"c","port":82}])");
  CHECK(a.apply("two", R"({"spec":{"ports":[{"port":81,"name":"x"}]}})") ==
        R"(Apply failed with 1 conflict: conflict with "one": .spec.ports[port=81,protocol="TCP"].name)");
}

TEST_CASE("apply: an object of which nobody kept account belongs to those before") {
  Live a{.object = Json::parse(R"({"apiVersion":"v1","kind":"X","metadata":{"name":"x"},"data":{"a":"1","b":"2"}})")};
  CHECK(a.apply("one", R"({"data":{"a":"2"}})") ==
        R"(Apply failed with 1 conflict: conflict with "before-first-apply" using v1: .data.a)");
  CHECK(a.apply("one", R"({"data":{"a":"1"}})") == "");
  CHECK(a.fields_of("before-first-apply") == R"({"f:data":{".":{},"f:a":{},"f:b":{}}})");
}

TEST_CASE("apply: kubectl goes on with what it applied on the client's side") {
  const std::string last = R"({"apiVersion":"v1","data":{"a":"1","b":"2"},"kind":"X","metadata":{"name":"x"}})";
  Live a;
  Json made = Json::parse(last);
  made["metadata"]["annotations"]["kubectl.kubernetes.io/last-applied-configuration"] = last;
  a.write("kubectl-client-side-apply", made);
  made["data"]["b"] = "9";
  a.write("editor", made);
  CHECK(a.apply("other", R"({"data":{"a":"2"}})") != "");
  CHECK(a.apply("kubectl", R"({"data":{"a":"2","b":"3"}})") ==
        R"(Apply failed with 1 conflict: conflict with "editor" using v1: .data.b)");
  CHECK(a.apply("kubectl", R"({"data":{"a":"2"}})") == "");
  CHECK(a.object["metadata"]["annotations"]["kubectl.kubernetes.io/last-applied-configuration"] ==
        "{\"apiVersion\":\"v1\",\"data\":{\"a\":\"2\"},\"kind\":\"X\",\"metadata\":{\"name\":\"x\"}}\n");
}

TEST_CASE("apply: the same again changes nothing, not even the time") {
  Live a;
  CHECK(a.apply("one", R"({"data":{"a":"1"}})") == "");
  const std::string before = encode_managed(a.managed);
  CHECK(a.apply("one", R"({"data":{"a":"1"}})") == "");
  CHECK(encode_managed(a.managed) == before);
  CHECK(before == R"([{"apiVersion":"v1","fieldsType":"FieldsV1","fieldsV1":{"f:data":{"f:a":{}}},"manager":"one",)"
                  R"("operation":"Apply","time":"2030-01-01T00:00:01Z"}])");
}

TEST_CASE("writes: fields change hands, each writer has an entry for each subresource") {
  Live a{.schema = "apps/v1.Deployment", .version = "apps/v1"};
  Json made = a.nothing();
  made["spec"]["replicas"] = 1;
  made["spec"]["strategy"]["type"] = "Recreate";
  a.write("creator", made);
  CHECK(a.fields_of("creator") == R"({"f:spec":{"f:replicas":{},"f:strategy":{"f:type":{}}}})");
  made["spec"]["replicas"] = 2;
  a.write("scaler", made, "scale");
  CHECK(a.fields_of("creator") == R"({"f:spec":{"f:strategy":{"f:type":{}}}})");
  CHECK(a.fields_of("scaler") == R"({"f:spec":{"f:replicas":{}}})");
  made["status"]["replicas"] = 2;
  a.write("scaler", made, "status");
  CHECK(a.managed.size() == 3);
  made["spec"]["strategy"].erase("type");
  a.write("editor", made);
  CHECK(a.fields_of("creator") == "");
  CHECK(a.fields_of("editor") == "");
  const std::string text = encode_managed(a.managed);
  CHECK(encode_managed(read_managed(text)) == text);
}

TEST_CASE("writes: more than ten writers are not told apart for ever") {
  Live a;
  Json made = a.nothing();
  for (int i = 0; i < 15; ++i) {
    made["data"]["k" + std::to_string(i)] = "v";
    a.write(("w" + std::to_string(i)).c_str(), made);
  }
  CHECK(a.managed.size() == 10);
  CHECK(a.fields_of("ancient-changes") ==
        R"({"f:data":{".":{},"f:k0":{},"f:k1":{},"f:k2":{},"f:k3":{},"f:k4":{},"f:k5":{}}})");
}

TEST_CASE("managed fields: what users send is checked, and may ask to forget") {
  const auto sent = [](const char* list) {
    auto checked = check_managed(Json::parse(list));
    return checked ? *checked : checked.error().message;
  };
  CHECK(
      sent(
          R"([{"manager":"a","operation":"Update","apiVersion":"v1","fieldsType":"FieldsV1","fieldsV1":{"f:a":{}}}])") ==
      R"([{"apiVersion":"v1","fieldsType":"FieldsV1","fieldsV1":{"f:a":{}},"manager":"a","operation":"Update"}])");
  CHECK(sent(R"([{"manager":"a"}])") == "operation must be `Apply` or `Update`");
  CHECK(sent(R"([{"operation":"Apply"}])") == "apiVersion must not be empty");
  CHECK(sent(R"([{"operation":"Apply","apiVersion":"v1"}])") == "missing fieldsType in managed fields entry 0");
  CHECK(sent(R"([{"operation":"Apply","apiVersion":"v1","fieldsType":"x"}])") ==
        "invalid fieldsType \"x\" in managed fields entry 0");
  CHECK(resets_managed(Json::parse("[]")));
  CHECK(resets_managed(Json::parse("[{}]")));
  CHECK(!resets_managed(Json::parse(R"([{"manager":"a"}])")));
  CHECK(!resets_managed(Json()));
  CHECK(same_managed(R"([{"apiVersion":"v1","fieldsV1":{"f:a":{}},"time":"a"}])",
                     R"([{"apiVersion":"v1","fieldsV1":{"f:a":{}},"time":"b"}])"));
}
