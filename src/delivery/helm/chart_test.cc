// First against what the real Helm did (test/data/helm/record.py), then what only Skerry promises.
#include "delivery/helm/chart.h"

#include <doctest/doctest.h>

#include <thread>

#include "kube/auth/openssl.h"
#include "lib/base/strings.h"
#include "lib/crypto/password_hash.h"
#include "lib/json/yaml.h"
#include "lib/tree/folder.h"
#include "lib/tree/tar.h"

namespace skerry::helm {
namespace {

using Files = std::map<std::string, std::string>;

Json yaml(std::string_view text) { return *json::parse_yaml(text, json::DuplicateKeys::kLastWins); }

Result<Rendered> render(const tree::Tree& files, Release release = {}, const char* secret = "secret") {
  StableRandom random(secret);
  release.name = "demo", release.ns = "shop", release.kube_version = "v1.36.0", release.random = &random;
  release.now = WallTime(seconds(1'800'000'000));
  return TRY(Chart::load(files)).render(release);
}

tree::Tree chart_with(Files files) {
  files.emplace("Chart.yaml", "{apiVersion: v2, name: one, version: 1.0.0}");
  return tree::Tree::of(files);
}
tree::Tree noting(std::string_view text) { return chart_with({{"templates/NOTES.txt", std::string(text)}}); }
std::string said(const Result<Rendered>& result) { return result ? result->notes : "error: " + result.error().message; }
bool says(const Result<Rendered>& result, std::string_view part) {
  return said(result).find(part) != std::string::npos;
}

TEST_CASE("helm: functions give what Helm's give") {
  const tree::Tree all = *tree::from_folder("test/data/helm");
  const std::string text = *all.read("expressions.txt");
  const auto lines = split(trim(text), '\n');
  const Json wanted = *json::parse_json(*all.read("expressions.json"));
  REQUIRE(lines.size() == wanted.size());
  for (size_t i = 0; i < lines.size(); ++i) {
    INFO(std::string(lines[i]));
    const auto got = render(noting(lines[i]), {.values = yaml(*all.read("expression-values.yaml"))});
    if (wanted[i].is_null()) CHECK(!got);
    else CHECK(said(got) == wanted[i].get<std::string>());
  }
}

TEST_CASE("helm: charts give the objects that Helm gives, in its order") {
  const char* other = std::getenv("RECORDED_CHARTS");
  const tree::Tree all = *tree::from_folder(other != nullptr ? other : "test/data/helm");
  REQUIRE(all.has_folder("recorded"));
  for (const tree::File& file : all.below("recorded")) {
    INFO(file.path);
    const auto steps = split(file.path, '/');
    const tree::Tree chart = all.subtree("charts/" + std::string(steps[1]));
    const auto got = render(chart, {.values = yaml(chart.read("ci/" + std::string(steps[2])).value_or(""))});
    const std::string text = *all.read(file.path);
    CHECK_MESSAGE(got.has_value() == !text.starts_with("Error: "), said(got));
    if (!got || text.starts_with("Error: ")) continue;
    Json objects = got->definitions;
    for (const Json& object : got->objects) objects.push_back(object);
    CHECK(Json::diff(*json::parse_yaml_stream(text, json::DuplicateKeys::kLastWins), objects).dump() == "[]");
  }
}

TEST_CASE("helm: a subchart may be packed, and may not be missing") {
  Files files{{"requirements.yaml", "dependencies: [{name: db}]"}, {"values.yaml", "db: {kind: Given, gone: null}"}};
  CHECK(says(render(chart_with(files)), "missing in charts/ directory: db"));
  files["charts/db-1.0.0.tgz"] = *tree::to_tar_gz(tree::Tree::of({{"db/Chart.yaml", "{name: db, version: 1.0.0}"},
                                                                  {"db/values.yaml", "gone: 1"},
                                                                  {"db/templates/a.yaml", "{{ toYaml .Values }}"}}));
  CHECK(render(chart_with(files))->objects.at(0) == yaml("{kind: Given, global: {}}"));
}

// The kinds of the objects of a chart with the subchart `db`, which has the subchart `ui`.
std::string kinds_with_subcharts(Files files) {
  files.insert({{"charts/db/Chart.yaml", "{name: db, version: 1.0.0}"},
                {"charts/db/templates/secrets.yaml", "kind: Db"},
                {"charts/db/charts/ui/Chart.yaml", "{name: ui, version: 1.0.0}"},
                {"charts/db/charts/ui/templates/a.yaml", "kind: Ui"}});
  std::string kinds;
  for (const Rendered rendered = render(chart_with(files)).value(); const Json& object : rendered.objects)
    kinds += json::str(object, "kind");
  return kinds;
}

TEST_CASE("helm: the .helmignore of a packed chart removes nothing from its subcharts") {
  CHECK(kinds_with_subcharts({{".helmignore", "secrets.yaml"}}) == "DbUi");
  CHECK(kinds_with_subcharts({{".helmignore", "secrets.yaml"}, {"secrets.yaml", ""}}) == "Ui");
  CHECK(kinds_with_subcharts({{".helmignore", "charts/db/charts"}}) == "Db");
  CHECK(kinds_with_subcharts({{".helmignore", "*.bak"}, {"charts/db/templates/a.yaml.bak", "kind: Old"}}) == "DbUi");
}

TEST_CASE("helm: conditions and tags disable the subcharts that Helm disables") {
  const auto listing = [](const std::string& entry) { return "dependencies: [{version: 1.0.0, " + entry + "}]"; };
  Files files{{"requirements.yaml", listing("name: db, condition: 'a,b'")}, {"values.yaml", "b: false"}};
  CHECK(kinds_with_subcharts(files).empty());
  files["requirements.yaml"] = listing("name: db, condition: 'a, b'");
  CHECK(kinds_with_subcharts(files) == "DbUi");

  files["charts/db/requirements.yaml"] = listing("name: ui, tags: [web]");
  files["charts/db/values.yaml"] = "tags: {web: false}";
  CHECK(kinds_with_subcharts(files) == "Db");
  files["values.yaml"] = "tags: {web: true}";
  CHECK(kinds_with_subcharts(files) == "DbUi");
  files["values.yaml"] = "tags: {web: false}";
  files.erase("requirements.yaml");
  CHECK(kinds_with_subcharts(files) == "DbUi");
}

TEST_CASE("helm: an alias that Helm would ignore gets a warning") {
  const auto warnings = [](const std::string& version) {
    return render(chart_with({{"requirements.yaml", "dependencies: [{name: db, alias: main" + version + "}]"},
                              {"charts/db/Chart.yaml", "{name: db, version: 1.1.0}"}}))
        ->warnings.size();
  };
  CHECK(warnings(", version: ^1.0.0") == 0);
  CHECK(warnings(", version: 1.0.0") == 1);
  CHECK(warnings("") == 1);
}

TEST_CASE("helm: a given null is removed by a default that is null, but only at the top level of a chart") {
  const std::string defaults = "{a: null, kept: null, m: {a: null}}";
  const std::string given = "a: null, kept: 1, unknown: null, m: {a: null}";
  const Files files{{"values.yaml", defaults},
                    {"charts/db/Chart.yaml", "{name: db, version: 1.0.0}"},
                    {"charts/db/values.yaml", defaults},
                    {"templates/NOTES.txt", "{{ toJson .Values }}"}};
  const std::string wanted = "kept: 1, unknown: null, m: {a: null}";
  const auto got = render(chart_with(files), {.values = yaml("{" + given + ", db: {" + given + "}}")});
  CHECK(yaml(said(got)) == yaml("{" + wanted + ", db: {global: {}, " + wanted + "}}"));
}

TEST_CASE("helm: numbers in values print as they were typed, and have Helm's types") {
  const auto printed = [](const std::string& expression, std::vector<std::string> integers = {}) {
    const Json values = yaml("{size: 10485760, id: 9007199254740993, rate: 0.00001, l: [1, {a.b: 2}], zero: 0}");
    return said(render(chart_with({{"values.yaml", "own: 2000000"}, {"templates/NOTES.txt", expression}}),
                       {.values = values, .integer_values = std::move(integers)}));
  };
  CHECK(printed("{{ .Values.size }} {{ quote .Values.own }} {{ .Values.rate }}") == "10485760 \"2000000\" 0.00001");
  CHECK(printed("{{ .Values.id }} {{ int64 .Values.id }} {{ toJson .Values.id }}") ==
        "9007199254740993 9007199254740993 9007199254740993");
  CHECK(printed("{{ kindOf .Values.size }} {{ gt .Values.size 1.5 }} {{ default 7 .Values.zero }}") ==
        "float64 true 7");
  CHECK(printed("{{ kindOf .Values.size }} {{ gt .Values.size 1 }} {{ printf `%d` .Values.size }}", {"size"}) ==
        "int64 true 10485760");
  CHECK(printed("{{ kindOf (index .Values.l 0) }} {{ kindOf (index .Values.l 1 `a.b`) }} {{ kindOf .Values.rate }}",
                {"l[1].a\\.b", "l[5]", "rate", "size.below", "absent", "["}) == "float64 int64 float64");
}

TEST_CASE("helm: durations are texts or seconds") {
  CHECK(said(render(
            noting("{{ durationSeconds `1m30s` }} {{ durationMinutes 90 }} {{ durationMilliseconds `1.5` }} "
                   "{{ durationRoundTo `90s` `1m` }} {{ durationTruncateTo `90s` 60 }} {{ durationDays `x` }}"))) ==
        "90 1.5 1500 2m0s 1m0s 0");
  CHECK(!render(noting("{{ mustToDuration `x` }}")));
}

TEST_CASE("helm: objects without --- between them are all kept, and a repeated key is not an object") {
  const auto of = [](const std::string& text) { return *render(chart_with({{"templates/a.yaml", text}})); };
  const std::string first = "apiVersion: v1\nkind: A\nmetadata: {name: a}\n";
  const Rendered both = of(first + "kind: B\n\"metadata\": {name: b}\napiVersion: v1\n");
  CHECK(Json(both.objects) ==
        yaml("[{apiVersion: v1, kind: A, metadata: {name: a}}, {apiVersion: v1, kind: B, metadata: {name: b}}]"));
  CHECK(both.warnings.size() == 1);
  CHECK(Json(of(first + "metadata: {name: b}\n").objects) == yaml("[{apiVersion: v1, kind: A, metadata: {name: b}}]"));
}

TEST_CASE("helm: the documents of a values file are merged") {
  CHECK(*parse_values("a: {b: 1}\n---\n---\na: {c: 2}\n") == yaml("{a: {b: 1, c: 2}}"));
  CHECK(parse_values("a: 1\n---\n- b\n").error().message == "line 3: values must be a map");
}

TEST_CASE("helm: errors say where") {
  CHECK(said(render(noting("\n{{ required `give x` .Values.x }}"))) ==
        "error: execution error at (one/templates/NOTES.txt:2:3): give x");
  CHECK(says(render(chart_with({{"templates/a.yaml", "a: ["}})), "YAML parse error on one/templates/a.yaml"));
  CHECK(says(render(chart_with({{"Chart.yaml", "{name: a, version: 1.0.0, kubeVersion: <1.20}"}})),
             "requires kubeVersion"));
}

TEST_CASE("helm: lookup finds, does not find, or fails the rendering") {
  const Release release{.lookup = [](auto&, auto&, auto&, const std::string& name) -> Result<Json> {
    if (name == "there") return yaml("size: 10000000");
    return Error(name == "gone" ? Reason::kNotFound : Reason::kForbidden, "no");
  }};
  const auto found =
      render(noting("{{ range list `there` `gone` }}{{ lookup `v1` `Secret` `a` . }}{{ end }}"), release);
  CHECK(said(found) == "map[size:10000000]map[]");
  CHECK((found->used_lookup && !found->used_random && !found->used_time));
  CHECK(render(noting("{{ lookup `v1` `Secret` `a` `theirs` }}"), release).error().is(Reason::kForbidden));
}

TEST_CASE("helm: a password stays as long as the secret, whatever other files draw") {
  const std::string text = "{{ randAlphaNum 20 }}", first = said(render(noting(text)));
  CHECK(said(render(chart_with({{"templates/NOTES.txt", text}, {"templates/z.yaml", "# " + text}}))) == first);
  CHECK(said(render(noting(text), {}, "another")) != first);
  CHECK(said(render(noting(text + text))) != first + first);
  const Release upgrade{.lookup = [](auto&...) -> Result<Json> { return yaml("data: {old: x}"); }};
  CHECK(said(render(noting("{{ $_ := lookup `v1` `Secret` `a` `b` }}" + text), upgrade)) != first);
}

TEST_CASE("helm: certificates verify, and are the same the next time") {
  const auto chart = noting(
      "{{ $a := genCA `a` 30 }}{{ $b := genSignedCert `b` (list `10.0.0.1`) (list `b.shop`) 2 $a }}{{ $a.Cert }}|{{ "
      "$b.Cert }}|{{ $b.Key }}");
  const auto made = render(chart);
  REQUIRE(said(made) == said(render(chart)));
  CHECK((made->used_random && made->used_time));
  const auto parts = split(made->notes, '|');
  const auth::CertPtr authority = *auth::parse_x509(parts[0]), leaf = *auth::parse_x509(parts[1]);
  CHECK(X509_check_ca(authority.get()) == 1);
  CHECK(X509_check_issued(authority.get(), leaf.get()) == X509_V_OK);
  CHECK(X509_verify(leaf.get(), X509_get0_pubkey(authority.get())) == 1);
  CHECK(X509_check_private_key(leaf.get(), auth::parse_private_key(parts[2])->get()) == 1);
  CHECK(X509_check_host(leaf.get(), "b.shop", 0, 0, nullptr) == 1);
  CHECK(X509_check_ip_asc(leaf.get(), "10.0.0.1", 0) == 1);
}

TEST_CASE("helm: bcrypt gives what crypt(3) gives") {
  CHECK(crypt::bcrypt("password", std::string(16, '\0'), 4).value() ==
        "$2a$04$......................LAtw7/ohmmBAhnXqmkuIz83Rl5Qdjhm");
}

TEST_CASE("helm: values are checked by their schema") {
  const char* rows[][3] = {
      // schema, good, bad
      {"type: integer", "2.0", "2.5"},
      {"enum: [a, 1]", "1", "b"},
      {"const: a", "a", "b"},
      {"maxLength: 1", "ü", "ab"},
      {"exclusiveMinimum: 1", "2", "1"},
      {"multipleOf: 0.1", "0.3", "0.35"},
      {"uniqueItems: true", "[1, 2]", "[1, 1]"},
      {"contains: {const: 1}", "[2, 1]", "[2]"},
      {"items: {not: {pattern: a}}", "[b]", "[a]"},
      {"oneOf: [{minimum: 1}, {minimum: 2}]", "1", "2"},
      {"{if: {minimum: 5}, then: {maximum: 6}}", "6", "7"},
      {"{patternProperties: {^a: true}, additionalProperties: false}", "{ab: 1}", "{b: 1}"},
      {"dependencies: {a: [b]}", "{b: 1}", "{a: 1}"},
  };
  for (const auto& row : rows) {
    INFO(std::string(row[0]));
    const auto chart = chart_with({{"values.schema.json", R"({"additionalProperties":)" + yaml(row[0]).dump() + "}"}});
    CHECK(render(chart, {.values = yaml("v: " + std::string(row[1]))}));
    CHECK(says(render(chart, {.values = yaml("v: " + std::string(row[2]))}), "- at '/v"));
  }
}

TEST_CASE("helm: hostile charts end with an error") {
  const std::string cycle = "{{ $d := dict }}{{ $_ := set $d `a` $d }}{{ $_ := set $d `b` $d }}";
  for (const char* use : {"$d", "toYaml $d", "toToml $d", "deepCopy $d", "deepEqual $d $d", "merge $d $d", "eq $d $d"})
    CHECK(says(render(noting(cycle + "{{ " + use + " }}")), "holds itself"));
  for (const char* text : {"{{ define `a` }}{{ include `a` . }}{{ end }}{{ include `a` . }}",
                           "{{ $t := `{{ tpl . . }}` }}{{ tpl $t $t }}"})
    CHECK(says(render(noting(text)), "maximum template depth"));
  for (const std::string text :
       {"{{ repeat 9000000000000000000 `ab` }}", "{{ indent 4000000000 `` }}", "{{ until 4000000000 }}",
        "{{ randBytes -1 }}", "{{ $s := `a` }}{{ range 99 }}{{ $s = print $s $s }}{{ end }}",
        "{{ $s := repeat 99999 `a` }}{{ replace `a` $s $s }}", "{{ printf (repeat 9999 `%999999[1]d`) 1 }}",
        "{{ regexFind `(a|b){1000}c` (indent 999999 ``) }}",
        "{{ $l := indent 9999 `` }}{{ range 60 }}{{ $l = list $l $l }}{{ end }}{{ toJson $l }}",
        "{{ range 9999 }}{{ lookup `` `` `` `` }}{{ end }}"})
    CHECK_MESSAGE(says(render(noting(text)), " too "), text);
  CHECK(!render(chart_with({{"values.schema.json", R"({"anyOf": [{"$ref": "#"}, {"$ref": "#"}]})"}})));
}

TEST_CASE("helm: renderings at the same time see nothing of each other") {
  const Chart chart = *Chart::load(
      chart_with({{"values.yaml", "a: {}"}, {"templates/NOTES.txt", "{{ set .Values.a .Release.Name 1 }}"}}));
  std::vector<std::jthread> threads;
  for (std::string name : {"x", "y", "z"})
    threads.emplace_back([&chart, name] {
      for (int i = 0; i < 100; ++i) CHECK(said(chart.render({.name = name})) == "map[" + name + ":1]");
    });
}

TEST_CASE("helm: values are merged and set as by Helm's flags") {
  Json values = yaml("{a: {b: 1, c: [1]}, d: 1}");
  merge_values(values, yaml("{a: {c: [2]}, d: null}"));
  CHECK(set_value(values, "a.c[2].e\\.f", 3));
  CHECK(values == yaml("{a: {b: 1, c: [2, null, {e.f: 3}]}, d: null}"));
  for (const char* path : {"", "a..b", "a[", "a[-1]", "a[99999999]", "a[0]b"}) CHECK(!set_value(values, path, 1));
  CHECK(parse_set_value("a\\,b\\\\c,d", false) == "a,b\\c,d");
  CHECK(parse_set_value("{1,01,True,a\\,b}", false) == yaml("[1, '01', true, 'a,b']"));
  CHECK(parse_set_value("{1,null}", true) == yaml("['1', 'null']"));
  CHECK(parse_set_value("\\{a}", false) == "{a}");
}

}  // namespace
}  // namespace skerry::helm
