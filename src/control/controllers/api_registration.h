// ApiRegistration: an APIService for each group and version that the API server answers for by itself, built-in or
// custom, so that who lists them sees all there is; and the word that such ones are always available.
//
// One key: a group. Those of other servers it leaves alone (control/apiserver/availability.h looks after them).
#pragma once

#include "control/controllers/part.h"

namespace skerry::controllers {

class ApiRegistration final : public Part {
 public:
  explicit ApiRegistration(Context& context);
  void start() override;
  void on_custom_kind(const Key& definition) override;
  Result<Outcome> reconcile(const Key& group) override;

 private:
  // That there is one as it should be, unless somebody has made his own.
  Status keep(const std::string& group, const std::string& version);
  Status say_available(const api::ObjectPtr& api_service);  // if no other server is behind it
};

}  // namespace skerry::controllers
