// Intents: what each Application wants, as its last pass found it. An Application asks here before it removes anything,
// so that an object which moves to another Application of its namespace is not deleted on the way. Thread-safe.
//
// Nothing is stored: after a restart an Application is undecided until it has had a pass. One commit costs one survey
// of the namespace and one more pass for each Application that waited, however many there are.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/sources/sources.h"
#include "delivery/gitops/translate/translator.h"
#include "kube/client/add_on.h"
#include "lib/base/thread.h"

namespace skerry::gitops {

struct Intent {
  // What it was found from. If one of these has changed since, the intent is outdated.
  std::string uid{};
  int64_t generation = 0;
  std::string source{}, revision{};  // no revision: it did not get as far as rendering
  struct Input {
    std::string kind{}, name{};  // a ConfigMap or Secret of helm.valuesFrom, or an included Source
    std::string version{};       // empty: it did not exist
    std::string ns{};            // empty: that of the Application
    bool operator==(const Input&) const = default;
  };
  std::vector<Input> inputs{};

  std::set<std::string> wanted{};      // keys of objects
  std::set<std::string> containers{};  // containers_of() each of them
  // Keys of the Applications, HelmCharts and the like that it owns, and of those among them that it is about to remove.
  std::set<std::string> children{}, dropped{};

  std::string definition{};               // its key; see parents.h
  std::set<std::string> unapplied{};      // keys of the settings that the newest release has yet to change
  std::set<std::string> awaited{};        // keys of the Applications, or their definitions, that it is waiting for
  bool has_unapplied_definition = false;  // of an Application or Source in any namespace
  bool expects_settings = false;          // It waits for them, but not for the steps of another Application.

  std::string doubt{};          // why it may want more than `wanted`: "failed to render"
  bool doubt_is_brief = false;  // it ends without anybody's help
  std::string broken_file{};    // the one file of the manifests directory that failed to render
  std::string left_out{};       // the directory of a missing submodule that it would read

  bool operator==(const Intent&) const = default;
};

// Where an Application's settings come from, directly or through its ancestors (parents.h).
struct Suppliers {
  std::map<std::string, std::string> settings{};  // ObjectId::text() by key
  std::set<std::string> applications{};           // "namespace/name" of those in other namespaces
  bool may_change = false;  // One of them is giving a setting up, so any of their neighbors may take that over.
};

// Names for the Namespace and the CRD whose deletion would delete this object too.
std::vector<std::string> containers_of(const ObjectId& id);
// That name of a Namespace or CRD; empty for other objects.
std::string container_name(const Json& object);

const api::Gvr& gvr_of_input(const Intent::Input& input);
// Whether the files or values have changed since. `files` are those of `source`, or null.
bool has_newer_inputs(const Intent& intent, const Json& source, const source::Snapshot* files, client::Client& client);

class Intents {
 public:
  using Wake = std::function<void(const std::string& application)>;
  // Adds handlers to the caches of `context`, so it is made with the add-on.
  Intents(client::AddOnContext& context, Sources& sources, Translator& translator, Wake wake);

  // `application` is "namespace/name". No intent: it is gone.
  void publish(const std::string& application, std::optional<Intent> intent);

  Intent of(const ObjectId& application);  // without a uid if it has published none
  std::optional<ObjectId> application_of(const ObjectId& definition);
  // Directly or through other Applications.
  bool waits_for(const ObjectId& application, const ObjectId& other);

  struct Candidate {
    ObjectId id{};
    std::string container{};  // container_name()
  };
  struct Answer {
    std::map<std::string, std::string> heirs{};  // by a candidate's key: an Application that wants it
    std::map<std::string, std::string> users{};  // likewise: one that wants objects which would be deleted with it
    std::string doubt{};                         // why somebody may want one of the other candidates
    bool doubt_is_brief = false;                 // then `heirs` and `users` are empty
    std::string doubt_about_data{};  // a lasting doubt, which protects only the candidates that may hold data
  };
  // `application` has published. After an answer with a doubt it is woken when the answer may be another.
  Result<Answer> ask(const std::string& application, const std::vector<Candidate>& candidates,
                     const Suppliers& suppliers);
  // As it is now, whatever the last survey found.
  Result<Backlog> backlog(const std::string& ns);

 private:
  struct Doubt {
    std::string text{};
    bool brief = false;
    std::string application{}, source{};  // it is no obstacle to this Application, or to those of this Source
    std::optional<std::string> file{};    // it only concerns objects whose names are in this text
    bool is_about_data = false;
  };
  struct Namespace {
    std::map<std::string, Intent> intents;                 // by name
    std::set<std::pair<std::string, std::string>> wanted;  // an object's key, and who wants it
    std::optional<std::vector<Doubt>> doubts;              // of the last survey, if nothing has changed since
    std::map<std::string, std::string> outdated;           // who had not read its files then, and its Source
    std::set<std::string> dropped;                         // who was about to be removed by its owner then
    MonoTime surveyed{};
    std::set<std::string> waiting;  // keys
  };
  class Survey;

  void source_changed(const std::string& key);
  void invalidate(Namespace& space);
  void index(const std::string& application, const Intent& intent, bool add);
  Result<Namespace> survey_now(const std::string& ns);
  Result<Doubt> doubt_about_suppliers(const std::string& application, const Suppliers& suppliers);
  std::string doubt_about_settings(const std::string& application, const Intent& own, const Suppliers& suppliers);
  std::string user_of(const std::string& application, const Candidate& candidate) const;

  client::AddOnContext& context_;
  Sources& sources_;
  Translator& translator_;
  const Wake wake_;
  const bool serves_charts_;
  Mutex mutex_;  // guards all below; held during a survey, so that no intent is newer than what was listed
  std::map<std::string, Namespace> namespaces_;
  std::set<std::pair<std::string, std::string>> containers_;  // a container's name, and the key of who uses it
};

}  // namespace skerry::gitops
