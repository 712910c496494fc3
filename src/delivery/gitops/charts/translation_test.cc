#include "delivery/gitops/charts/translation.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

namespace skerry::gitops {
namespace {

Result<ChartTranslation> translated(const std::string& spec, const std::string& ns = "kube-system") {
  return translate_chart(*json::parse_yaml("{metadata: {name: a, namespace: " + ns + "}, spec: {" + spec + "}}"),
                         Json());
}

TEST_CASE("HelmChart: where the chart comes from") {
  const char* rows[][2] = {
      {"chart: stable/db, repo: 'https://r', version: 1.x", "{url: 'https://r', name: db, version: 1.x}"},
      {"chart: 'oci://r/db', plainHTTP: true", "{url: 'oci://r/db', plainHTTP: true}"},
      {"chart: 'https://r/db.tgz', repo: 'https://other'", "{url: 'https://r/db.tgz'}"},
      {"chart: 'https://r/db.tgz', chartContent: AAAA", "null"},
  };
  for (const auto& row : rows) CHECK(translated(row[0])->source["chart"] == *json::parse_yaml(row[1]));
  CHECK(!translated("chart: db"));
}

TEST_CASE("HelmChart: only kube-system names the server's files, and only static ones") {
  const std::string chart = "chart: 'https://%{KUBERNETES_API}%/static/";
  CHECK(translated(chart + "charts/a.tgz'")->static_file == "charts/a.tgz");
  CHECK(!translated(chart + "charts/a.tgz'", "team"));
  CHECK(!translated(chart + "../token'"));
}

TEST_CASE("HelmChart: set keeps text as text, but for booleans, null and lists") {
  auto made = translated("chartContent: AAAA, set: {a: 1, b: '1', c: 'True', d: 'null', e: '{p,q}', f.g: 'p,q\\,r'}");
  CHECK(made->application["helm"]["values"] ==
        *json::parse_yaml("{a: 1, b: '1', c: true, d: null, e: [p, q], f: {g: 'p,q,r'}}"));
  CHECK(made->application["helm"]["integerValues"] == Json::array({"a"}));
}

}  // namespace
}  // namespace skerry::gitops
