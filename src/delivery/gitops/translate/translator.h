// Translator: the controller of the dialects' kinds (dialect.h). It keeps their Sources and Applications, writes their
// status, and removes what was generated before it lets a deleted object go. Thread-safe.
//
// A dialect whose CRDs are not installed costs no watch and no request. Where somebody else has defined one of its
// kinds, the real controllers are taken to be there: what was generated is removed, and the applied objects stay.
#pragma once

#include "delivery/gitops/translate/dialect.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "lib/base/guarded.h"

namespace skerry::gitops {

struct DialectChoice {
  std::function<std::unique_ptr<Dialect>()> make{};
  bool at_once = false;   // its CRDs are installed without waiting for an Application that needs them
  bool disabled = false;  // nothing is translated, and what was is let go as for the real controllers
};

class Translator final : public client::AddOn, client::Reconciler {
 public:
  Translator(client::AddOnContext& context, Sources& sources, const std::vector<DialectChoice>& choices);
  void start() override;
  void stop() override;

  // For what an Application has rendered: lets the dialects adapt it, and installs the CRDs that it needs.
  Status prepare(const Json& application, render::Rendered& rendered);

  // Whether Skerry translates objects of that kind, and whether it makes Applications of them.
  bool translates(const ObjectId& id) const;
  bool makes_applications(const ObjectId& id) const;
  Result<Json> owner_of(const Json& generated);  // null if there is none
  std::optional<ObjectId> owner_id_of(const Json& generated) const;

  // An object whose Applications may not be what it says.
  struct Unsettled {
    ObjectId id{};
    bool failed = false;  // else it has not been read yet
    std::string why{};    // if it has failed
  };
  Result<std::vector<Unsettled>> unsettled(const std::string& namespace_of_applications);
  std::optional<Unsettled> unsettled_object(const Json& object);
  // Before start(). Called when unsettled() may have changed.
  void on_change(std::function<void()> handler) { changed_ = std::move(handler); }

 private:
  struct Member {
    std::unique_ptr<Dialect> dialect{};
    bool at_once = false, disabled = false;
    std::map<std::string, std::unique_ptr<client::Cache>> caches{};  // by kind; the queue's
  };
  struct Subject {
    Dialect* dialect = nullptr;
    const ForeignKind* kind = nullptr;
    ObjectId id{};
  };
  // The last translation of an object.
  struct Reading {
    std::string uid{};
    std::map<std::string, int64_t> generations{};  // its own and those of what it refers to, by uid
    bool failed = false;
    std::string warning{};
    bool operator==(const Reading&) const = default;
  };

  std::optional<Subject> subject_of(const std::string& key) const;
  bool is_off(const Dialect& dialect) const;
  bool is_active(const Subject& subject) const;
  Result<client::Outcome> reconcile(const client::Key& key) override;
  Result<client::Outcome> follow_definitions(Member& member);
  Status enqueue_leftovers(const Dialect& dialect);
  Result<client::Outcome> reconcile_object(const Subject& subject);
  Result<client::Outcome> translate(const Subject& subject, const api::Object& stored, Lookup& lookup);
  Result<api::ObjectPtr> set_finalizer(const api::Gvr& gvr, const api::ObjectPtr& object, bool wanted,
                                       const std::vector<std::string>& finished = {});
  Status install_for(const Dialect& dialect, const render::Rendered& rendered);

  client::AddOnContext& context_;
  Sources& sources_;
  std::vector<Member> members_;
  std::function<void()> changed_ = [] {};
  Guarded<std::map<std::string, Reading>> readings_;  // by ObjectId::key()
  client::Controller controller_;                     // of those keys, and of the dialects' names
  client::EventRecorder events_;
  Interests interests_;
};

}  // namespace skerry::gitops
