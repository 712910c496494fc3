#include "net/ingress/rules.h"

#include "net/ingress/entry.h"
#include "net/ingress/mesh_translate.h"

namespace skerry::ingress {

Json Rules::json() const {
  Json charter = Json::object(), challenge_list = Json::array();
  api::put_ingress_settings(charter, settings);
  for (const issuer::Challenge& one : challenges)
    challenge_list.push_back(
        {{"type", one.type}, {"host", one.host}, {"token", one.token}, {"thumbprint", one.thumbprint}});
  return {
      {"ingresses", ingresses}, {"owners", owners},    {"references", references},     {"services", services},
      {"guest", guest},         {"settings", charter}, {"challenges", challenge_list}, {"meshServices", mesh_services}};
}

Rules Rules::from_json(const Json& rules) {
  Rules parsed{.references = json::find(rules, "references"),
               .services = json::find(rules, "services"),
               .guest = json::find(rules, "guest"),
               .settings = api::ingress_settings_in(json::find(rules, "settings")),
               .mesh_services = json::find(rules, "meshServices")};
  for (const Json& ingress : json::list_of(rules, "ingresses")) parsed.ingresses.push_back(ingress);
  const Json& owners = json::object_or_empty(json::find(rules, "owners"));
  for (const auto& item : owners.items()) parsed.owners[item.key()] = json::str(owners, item.key());
  for (const Json& one : json::list_of(rules, "challenges"))
    parsed.challenges.push_back(
        {json::str(one, "type"), json::str(one, "host"), json::str(one, "token"), json::str(one, "thumbprint")});
  return parsed;
}

Translation translate_rules(const Rules& rules, References& references, const GuestTranslator& add_guest) {
  Translation made = translate(rules.ingresses, rules.owners, references);
  add_guest(rules.guest, made);
  if (!rules.ingresses.empty() || !rules.challenges.empty())
    open_to_ingresses(made.table, rules.settings.http_port, rules.settings.https_port);
  if (!rules.mesh_services.is_null()) add_mesh(rules.mesh_services, made.table);
  return made;
}

}  // namespace skerry::ingress
