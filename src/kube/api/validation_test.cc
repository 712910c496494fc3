#include "kube/api/validation.h"

#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"

using namespace skerry;
using namespace skerry::api;

namespace {

Json made(const Gvr& gvr, std::string_view text) {
  static const Catalog catalog;
  auto row = catalog.find(gvr);
  Json object = Json::parse(text);
  std::vector<std::string> warnings;
  REQUIRE(decode(*row, object, FieldValidation::kWarn, warnings));
  REQUIRE(set_defaults(*row, object));
  return object;
}

std::string create_error(const Gvr& gvr, std::string_view text) {
  static const Catalog catalog;
  Status s = validate_create(*catalog.find(gvr), made(gvr, text));
  return s ? "" : s.error().message;
}

std::string update_error(const Gvr& gvr, const Json& now, const Json& old) {
  static const Catalog catalog;
  Status s = validate_update(*catalog.find(gvr), now, old);
  return s ? "" : s.error().message;
}

constexpr const char* kPod =
    R"({"metadata":{"name":"x","namespace":"n"},"spec":{"containers":[{"name":"c","image":"i"}]}})";

}  // namespace

TEST_CASE("validation: pods") {
  CHECK(create_error(kPods, kPod) == "");
  CHECK(create_error(kPods, R"({"metadata":{"name":"x","namespace":"n"},"spec":{"containers":[{"name":"c"}]}})") ==
        "Pod \"x\" is invalid: spec.containers[0].image: Required value");
  CHECK(create_error(kPods, R"({"metadata":{"name":"x","namespace":"n"},"spec":{}})") ==
        "Pod \"x\" is invalid: spec.containers: Required value");
  std::string both = create_error(kPods, R"({"metadata":{"name":"X","namespace":"n"},"spec":{"containers":[
    {"name":"c","image":"i","volumeMounts":[{"name":"v","mountPath":"/a"}]},{"name":"c","image":"i"}]}})");
  CHECK(both.starts_with("Pod \"X\" is invalid: [metadata.name: Invalid value: \"X\": a lowercase RFC 1123 subdomain"));
  CHECK(both.find("spec.containers[0].volumeMounts[0].name: Not found: \"v\"") != std::string::npos);
  CHECK(both.ends_with("spec.containers[1].name: Duplicate value: \"c\"]"));
  CHECK(
      create_error(
          kPods,
          R"({"metadata":{"name":"x","namespace":"n"},"spec":{"restartPolicy":"Sometimes","containers":[{"name":"c","image":"i"}]}})") ==
      "Pod \"x\" is invalid: spec.restartPolicy: Unsupported value: \"Sometimes\": supported values: \"Always\", "
      "\"OnFailure\", \"Never\"");
  CHECK(create_error(kPods, R"({"metadata":{"name":"x","namespace":"n"},"spec":{"containers":[{"name":"c","image":"i",
    "resources":{"requests":{"cpu":"2"},"limits":{"cpu":"1"}}}]}})") ==
        "Pod \"x\" is invalid: spec.containers[0].resources.requests: Invalid value: \"2\": must be less than or equal "
        "to cpu limit of 1");
  CHECK(
      create_error(
          kPods,
          R"({"metadata":{"name":"x","namespace":"n"},"spec":{"containers":[{"name":"c","image":"i","livenessProbe":{"exec":{"command":["a"]},"successThreshold":2}}]}})")
          .ends_with("spec.containers[0].livenessProbe.successThreshold: Invalid value: 2: must be 1"));
}

TEST_CASE("validation: an IPAddress has the name of its address, each address one") {
  const Gvr gvr{"networking.k8s.io", "v1", "ipaddresses"};
  auto error = [&](const std::string& name,
                   const char* parent = R"({"resource":"services","name":"s","namespace":"n"})") {
    const std::string all = create_error(
        gvr, R"({"metadata":{"name":")" + name + R"("},"spec":{"parentRef":)" + std::string(parent) + "}}");
    return all.substr(std::min(all.size(), all.find("is invalid: ") + 12));
  };
  for (const char* good : {"10.0.0.1", "fe80::1", "2001:db8::ffff"}) CHECK(error(good) == "");
  CHECK(error("2001:DB8::1") ==
        "metadata.name: Invalid value: \"2001:DB8::1\": must be in canonical form (\"2001:db8::1\")");
  CHECK(error("0::1") == "metadata.name: Invalid value: \"0::1\": must be in canonical form (\"::1\")");
  CHECK(error("a").starts_with("metadata.name: Invalid value: \"a\": must be a valid IP address"));
  CHECK(error("::1", "null") == "spec.parentRef: Required value");
  CHECK(error("::1", R"({"name":"s"})") == "spec.parentRef.resource: Required value");
}

TEST_CASE("validation: a ServiceCIDR has a range of each family at most, and keeps it") {
  auto object = [](const char* ranges) {
    return made(kServiceCidrs, R"({"metadata":{"name":"x"},"spec":{"cidrs":)" + std::string(ranges) + "}}");
  };
  auto is_good = [&](const char* ranges) {
    static const Catalog catalog;
    return validate_create(*catalog.find(kServiceCidrs), object(ranges)).has_value();
  };
  for (const char* good : {R"(["10.0.0.0/24"])", R"(["fd00::/64"])", R"(["10.0.0.0/24","fd00::/64"])"})
    CHECK(is_good(good));
  for (const char* bad :
       {"[]", R"(["10.0.0.1/24"])", R"(["10.0.0.1"])", R"(["10.0.0.0/24","10.0.1.0/24"])", R"(["x"])"})
    CHECK_FALSE(is_good(bad));
  const Json one = object(R"(["10.0.0.0/24"])"), two = object(R"(["10.0.0.0/24","fd00::/64"])");
  CHECK(update_error(kServiceCidrs, two, one) == "");
  CHECK(update_error(kServiceCidrs, one, two).ends_with("field is immutable"));
}

TEST_CASE("validation: a Service may begin with a digit; an ambiguous range may stay, but not come") {
  auto service = [](const std::string& range) {
    return R"({"metadata":{"name":"1s","namespace":"n"},"spec":{"type":"LoadBalancer","ports":[{"port":80}],)"
           R"("loadBalancerSourceRanges":[")" +
           range + R"("]}})";
  };
  CHECK(create_error(kServices, service("10.0.0.0/8")) == "");
  for (auto [range, why] : {std::pair{"10.0.0.1/8", "beyond the prefix length"},
                            {"010.0.0.0/8", "leading 0s in IP or prefix length"},
                            {"::ffff:10.0.0.0/104", "IPv4-mapped IPv6 address"}}) {
    const Json odd = made(kServices, service(range));
    CHECK(create_error(kServices, service(range)).ends_with(why));
    CHECK(update_error(kServices, odd, made(kServices, service("10.0.0.0/8"))).ends_with(why));
    CHECK(update_error(kServices, odd, odd) == "");
  }
}

TEST_CASE("validation: kernel settings have names that cannot lead anywhere else") {
  auto error = [](const std::string& name) {
    return create_error(
        kPods,
        R"({"metadata":{"name":"x","namespace":"n"},"spec":{"containers":[{"name":"c","image":"i"}],"securityContext":{"sysctls":[{"name":")" +
            name + R"(","value":"1"}]}}})");
  };
  for (const char* good :
       {"net.ipv4.ip_forward", "kernel/shm_rmid_forced", "net.ipv4.conf.eth0/1.rp_filter", "a", "a__b-c"})
    CHECK(error(good) == "");
  for (const char* bad : {"foo-", "bar..", "a..b", "../x", "a/../b", "net.//.x", "_a", "a._b", "A", "a b"}) {
    CAPTURE(bad);
    CHECK(error(bad).find("spec.securityContext.sysctls[0].name: Invalid value: \"" + std::string(bad) + "\"") !=
          std::string::npos);
  }
}

TEST_CASE("validation: /proc stays masked for who shares the host's users") {
  auto error = [](const std::string& more) {
    return create_error(kPods,
                        R"({"metadata":{"name":"x","namespace":"n"},"spec":{)" + more +
                            R"("containers":[{"name":"c","image":"i","securityContext":{"procMount":"Unmasked"}}]}})");
  };
  CHECK(
      error("").ends_with("spec.containers[0].securityContext.procMount: Invalid value: \"Unmasked\": `hostUsers` must "
                          "be false to use `Unmasked`"));
  CHECK(error(R"("hostUsers":false,)") == "");
}

TEST_CASE("validation: ephemeral containers") {
  static const Catalog catalog;
  const Json old = made(kPods, kPod);
  auto error = [&](const char* list, const Json& before) {
    Json now = before;
    now["spec"]["ephemeralContainers"] = Json::parse(list);
    Status s = validate_update(*catalog.find(kPods), now, before, "ephemeralcontainers");
    return s ? "" : s.error().message;
  };
  const std::string p = "Pod \"x\" is invalid: spec.ephemeralContainers";
  const std::string common = R"("image":"i","imagePullPolicy":"Always","terminationMessagePolicy":"File")";
  auto one = [&](const std::string& more) { return "[{\"name\":\"d\"," + common + more + "}]"; };
  CHECK(error(one(R"(,"targetContainerName":"c","resources":{})").c_str(), old) == "");
  CHECK(error(one(R"(,"targetContainerName":"d")").c_str(), old) == p + "[0].targetContainerName: Not found: \"d\"");
  CHECK(error(one(R"(,"ports":[{"containerPort":1,"protocol":"TCP"}])").c_str(), old) ==
        p + "[0].ports: Forbidden: cannot be set for an Ephemeral Container");
  CHECK(error(one(R"(,"resources":{"limits":{"cpu":"1"}})").c_str(), old) ==
        p + "[0].resources: Forbidden: cannot be set for an Ephemeral Container");
  Json with = old;
  with["spec"]["ephemeralContainers"] = Json::parse(one(""));
  CHECK(error("[]", with) == p + ": Forbidden: existing ephemeral containers \"d\" may not be removed\n");
  CHECK(error(one(R"(,"tty":true)").c_str(), with) ==
        p + ": Forbidden: existing ephemeral containers \"d\" may not be changed\n");
}

TEST_CASE("validation: a StatefulSet's containers mount its claims") {
  const std::string head =
      R"({"metadata":{"name":"s","namespace":"n"},"spec":{"serviceName":"s","selector":{"matchLabels":{"a":"b"}},
    "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i","volumeMounts":[{"name":"data","mountPath":"/d"}]}]}},
    "volumeClaimTemplates":[{"metadata":{"name":")";
  const std::string tail =
      R"("},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}]}})";
  const Gvr sets{"apps", "v1", "statefulsets"};
  CHECK(create_error(sets, head + "data" + tail) == "");
  CHECK(create_error(sets, head + "other" + tail).find("volumeMounts[0].name: Not found: \"data\"") !=
        std::string::npos);
}

TEST_CASE("validation: what an update of a pod may change") {
  Json old = made(kPods, kPod);
  Json now = old;
  now["spec"]["containers"][0]["image"] = "j";
  now["spec"]["activeDeadlineSeconds"] = 5;
  now["spec"]["tolerations"] = Json::array({{{"operator", "Exists"}}});
  CHECK(update_error(kPods, now, old) == "");
  CHECK(update_error(kPods, old, now).find("spec.activeDeadlineSeconds") != std::string::npos);
  now = old;
  now["spec"]["containers"][0]["command"] = Json::array({"a"});
  CHECK(update_error(kPods, now, old)
            .starts_with("Pod \"x\" is invalid: spec: Forbidden: pod updates may not change fields other than"));
  now = old;
  now["metadata"]["name"] = "y";
  CHECK(update_error(kPods, now, old).find("metadata.name: Invalid value: \"y\": field is immutable") !=
        std::string::npos);
}

TEST_CASE("validation: a DaemonSet's pods are taken away first, or joined by new ones first") {
  auto error = [](const char* rolling) {
    return create_error(kDaemonSets, std::string(R"({"metadata":{"name":"d","namespace":"n"},"spec":{"selector":
      {"matchLabels":{"a":"b"}},"template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}},
      "updateStrategy":{"type":"RollingUpdate","rollingUpdate":)") +
                                         rolling + "}}}");
  };
  const std::string begin = "DaemonSet.apps \"d\" is invalid: spec.updateStrategy.rollingUpdate.";
  CHECK(error(R"({"maxUnavailable":0,"maxSurge":"10%"})") == "");
  CHECK(error(R"({"maxUnavailable":0,"maxSurge":0})") ==
        begin + "maxUnavailable: Required value: cannot be 0 when maxSurge is 0");
  CHECK(error(R"({"maxSurge":1})") ==
        begin + "maxSurge: Invalid value: 1: may not be set when maxUnavailable is non-zero");
}

TEST_CASE("validation: workloads, services, configuration") {
  auto deployment = [](const char* selector) {
    return std::string(R"({"metadata":{"name":"d","namespace":"n"},"spec":{"selector":)") + selector +
           R"(,"template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}})";
  };
  CHECK(create_error(kDeployments, deployment(R"({"matchLabels":{"a":"b"}})")) == "");
  CHECK(create_error(kDeployments, deployment(R"({"matchLabels":{"a":"c"}})")) ==
        "Deployment.apps \"d\" is invalid: spec.template.metadata.labels: Invalid value: {\"a\":\"b\"}: `selector` "
        "does not match template `labels`");
  CHECK(create_error(kDeployments, deployment("null")).find("spec.selector: Required value") != std::string::npos);
  Json old = made(kDeployments, deployment(R"({"matchLabels":{"a":"b"}})")), now = old;
  now["spec"]["selector"]["matchLabels"]["c"] = "d";
  now["spec"]["template"]["metadata"]["labels"]["c"] = "d";
  CHECK(update_error(kDeployments, now, old).find("spec.selector: Invalid value: ") != std::string::npos);

  CHECK(create_error(kServices, R"({"metadata":{"name":"s","namespace":"n"},"spec":{"ports":[{"port":80}]}})") == "");
  CHECK(create_error(kServices, R"({"metadata":{"name":"1s","namespace":"n"},"spec":{"ports":[{"port":0}]}})")
            .find("spec.ports[0].port: Invalid value: 0: must be between 1 and 65535, inclusive") != std::string::npos);
  CHECK(
      create_error(kServices, R"({"metadata":{"name":"s","namespace":"n"},"spec":{"ports":[{"port":80},{"port":81}]}})")
          .find("spec.ports[0].name: Required value") != std::string::npos);
  CHECK(create_error(kServices, R"({"metadata":{"name":"s","namespace":"n"},"spec":{}})") ==
        "Service \"s\" is invalid: spec.ports: Required value");

  CHECK(create_error(kConfigMaps, R"({"metadata":{"name":"c","namespace":"n"},"data":{"a/b":""}})")
            .find("data[a/b]: Invalid value") != std::string::npos);
  Json frozen = made(kConfigMaps, R"({"metadata":{"name":"c","namespace":"n"},"immutable":true,"data":{"a":"b"}})"),
       changed = frozen;
  changed["data"]["a"] = "c";
  CHECK(update_error(kConfigMaps, changed, frozen) ==
        "ConfigMap \"c\" is invalid: data: Forbidden: field is immutable when `immutable` is set");
  CHECK(create_error(kSecrets, R"({"metadata":{"name":"c","namespace":"n"},"type":"kubernetes.io/tls","data":{}})")
            .find("data[tls.crt]: Required value") != std::string::npos);
  CHECK(create_error(kNamespaces, R"({"metadata":{"name":"a.b"}})").find("metadata.name") != std::string::npos);
  CHECK(
      create_error(
          kRoles,
          R"({"metadata":{"name":"a:b","namespace":"n"},"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["get"]}]})") ==
      "");
  CHECK(create_error(kConfigMaps, R"({"metadata":{"name":"c","namespace":"n","labels":{"a b":"c"}}})")
            .find("metadata.labels: Invalid value: \"a b\"") != std::string::npos);
  CHECK(create_error(kConfigMaps, R"({"metadata":{"generateName":"c-","namespace":"n"}})") ==
        "ConfigMap \"\" is invalid: metadata.name: Required value: name or generateName is required");
}
