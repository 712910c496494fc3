#include <doctest/doctest.h>

#include "delivery/fleet/layout/fleet_file.h"
#include "delivery/fleet/layout/machines_file.h"

namespace skerry::fleet {

TEST_CASE("machines file: every way in which a spreadsheet saves a table gives the same machine") {
  std::string utf16 = "\xff\xfe";
  for (const char c : std::string_view("site\tserial\tlabel:kind\r\noslo\t77\tshop\r\n")) utf16 += {c, '\0'};
  const std::string tables[] = {"site,serial,label:kind\noslo,77,shop",
                                "\xef\xbb\xbfSite;Serial Number;Label: kind;;\r\nOslo;0077;shop;;\r\n;;;;\r\n",
                                "sep=;\nsite;serial;label:kind\noslo;77\xc2\xa0;shop\n",
                                "Our shops,,\r\rsite, serial, label:kind\roslo, \"77\", shop\r",
                                "\"note; a, b\",\"site\",serial,label:kind\n\"Troms\xf8, \"\"a\"\"\nb\",oslo,77,shop\n",
                                "Site:,all\nSite: Oslo\nsite,serial,label:kind\noslo,77,shop\nTotal,1,\n",
                                "Site:;Serial:;label:kind\noslo;77;shop\nGrand total:;;\n",
                                utf16};
  for (const std::string& table : tables) {
    CAPTURE(table);
    Declarations declarations;
    REQUIRE(read_machines_file(table, declarations));
    REQUIRE(declarations.sites.size() == 1);
    CHECK(declarations.owners.at("serial 77") == "oslo/oslo");
    CHECK(declarations.sites.at("oslo").labels.at("kind") == "shop");
  }
}

TEST_CASE("machines file: a mistake is named with its line") {
  const std::pair<const char*, const char*> cases[] = {
      {"", "heading row"},
      {"site,serial\na,1.23457E+11", "line 2: \"1.23457E+11\" is a rounded number"},
      {"site,serial,note\na,1,\"x\ny\"\nb,01", "line 4: the serial 1 is already that of a/a"},
      {"site,serial\na,1\na,2", "line 3: a/a is declared twice"},
      {"site,serial\n,1", "line 2: this row has no site"},
      {"site,serial\na,\"1", "line 2: a quote is not closed"},
      {"site,serial\na,1,2", "more cells"},
      {"site,role\na,boss", "role must be server or agent"},
      {"site,mac\na,02:00", "one MAC address"},
      {"site,lable:kind\na,b", "must begin with label:"},
      {"site,label:kind\na,b\na,c", "label kind is already \"b\""}};
  for (const auto& one : cases) {
    Declarations declarations;
    const Status read = read_machines_file(one.first, declarations);
    REQUIRE_FALSE_MESSAGE(read, one.second);
    CHECK_MESSAGE(read.error().message.find(one.second) != std::string::npos, read.error().message);
  }
}

TEST_CASE("declarations: settings follow the commit's labels, and each level overrides the one above") {
  const auto file = FleetFile::parse("fleet.yaml", R"(
applications: []
settings: {a: 1, b: 1}
groups: [{sites: kind=shop, settings: {b: 2, c: 2}}]
sites:
  oslo: {labels: {kind: shop}, settings: {a: null}, machines: [{name: till, settings: {c: 3}}]}
  bergen: {values: {}}
)");
  REQUIRE(file);
  const Declarations& declared = file->declarations;
  CHECK(json::dump(declared.node_settings(declared.with_labels({"oslo", {{"kind", "kiosk"}}}))) ==
        R"({"nodes":{"till":{"b":2,"c":3}},"settings":{"b":2,"c":2}})");
  CHECK(declared.with_labels({"bergen", {{"kind", "shop"}}, nullptr, api::Labels()}).labels.empty());
  CHECK(declared.site("bergen") == nullptr);
}

}  // namespace skerry::fleet
