#include "control/controllers/definition_plan.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::controllers;

namespace {

Json named(const std::string& plural, const char* kind, Json short_names = nullptr) {
  Json names = {{"plural", plural}, {"singular", plural}, {"kind", kind}, {"listKind", std::string(kind) + "List"}};
  if (short_names.is_array()) names["shortNames"] = std::move(short_names);
  return {{"metadata", {{"name", plural + ".example.com"}}}, {"spec", {{"names", names}}}};
}

std::string condition(const Json& definition, const char* type) {
  for (const Json& c : definition["status"]["conditions"])
    if (c["type"] == type) return c["status"].get<std::string>() + " " + c["message"].get<std::string>();
  return "";
}

}  // namespace

TEST_CASE("definition plan: names of built-in kinds are never free") {
  AcceptedNames all;
  Json roles = named("clusterroles", "XRole");
  roles["metadata"]["name"] = "clusterroles.rbac.authorization.k8s.io";
  CHECK(accept_names(roles, all, "now"));
  CHECK(condition(roles, "NamesAccepted") == "False \"clusterroles\" is already in use");
  CHECK(condition(roles, "Established") == "False not all names are accepted");
  Json kind = named("xroles", "ClusterRole");
  kind["metadata"]["name"] = "xroles.rbac.authorization.k8s.io";
  CHECK(accept_names(kind, all, "now"));
  CHECK(condition(kind, "NamesAccepted") == "False \"ClusterRoleList\" is already in use");
}

TEST_CASE("definition plan: free names are given, those of others are not") {
  AcceptedNames all;
  Json boats = named("boats", "Boat", {"bo"});
  CHECK(accept_names(boats, all, "now"));
  CHECK(condition(boats, "NamesAccepted") == "True no conflicts found");
  CHECK(condition(boats, "Established") == "False the initial names have been accepted");
  CHECK(boats["status"]["acceptedNames"] == boats["spec"]["names"]);
  all.set("boats.example.com", 5, boats["status"]["acceptedNames"]);
  CHECK(!accept_names(boats, all, "later"));

  Json ships = named("ships", "Boat", {"sh", "bo"});
  CHECK(accept_names(ships, all, "now"));
  CHECK(condition(ships, "NamesAccepted") == "False \"BoatList\" is already in use");
  CHECK(ships["status"]["acceptedNames"]["plural"] == "ships");
  CHECK(!ships["status"]["acceptedNames"].contains("shortNames"));
  CHECK(condition(ships, "Established") == "False not all names are accepted");
  // Another group has names of its own.
  Json other = named("boats", "Boat", {"bo"});
  other["metadata"]["name"] = "boats.example.org";
  CHECK(accept_names(other, all, "now"));
  CHECK(condition(other, "NamesAccepted").starts_with("True"));

  all.set("boats.example.com", 4, Json::object());  // older than what is known
  CHECK(all.is_taken("ships.example.com", "bo", false));
  all.erase("boats.example.com");
  CHECK(accept_names(ships, all, "now"));
  CHECK(condition(ships, "NamesAccepted").starts_with("True"));
}
