// Views: objects as a row shows them. Many versions of a kind share their stored objects, and each is asked for in its
// own form.
//
// Versions of a custom kind differ in their names alone, or a webhook knows how they differ: its definition says so. It
// is asked for many objects at once, once for all who want the same ones, and what it made of them is kept for a while.
//
// Threads: any. Who calls may have to wait for a webhook, half a minute at worst, and gets its error in Kubernetes'
// words. The committing thread and whoever holds a lock must not.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "kube/api/object.h"
#include "kube/api/resource.h"
#include "lib/base/random.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"

namespace skerry::registry {

// POSTs `body` to a webhook's clientConfig and gives its answer, of at most `max_bytes`.
using CallWebhook =
    std::function<Result<Json>(const Json& config, const Json& body, std::chrono::seconds timeout, size_t max_bytes)>;

// Does the row show objects in another form than they are stored in, or may it?
inline bool is_converted(const api::Resource& row) { return row.stored_as != nullptr || row.custom != nullptr; }

// Whoever defines a kind says how large its defaults are, and whoever lists it has them in each object.
inline constexpr size_t kRoomForDefaults = 16 << 20;

class Views {
 public:
  explicit Views(Random& random) : random_(random) {}
  // Before anybody asks for a kind that a webhook converts.
  void convert_by(CallWebhook call) { call_ = std::move(call); }

  // The object as the row shows it: usually the same pointer. `room`: how many bytes defaults that came to the schema
  // since may still add, here and in the next objects; once there is none they are left out.
  Result<api::ObjectPtr> show(const api::Resource& row, api::ObjectPtr stored, size_t* room = nullptr) const;
  // All of them, in place.
  Status show_all(const api::Resource& row, std::vector<api::ObjectPtr>& objects, size_t* room = nullptr) const;
  // The first of them, with all their defaults: until they have more than `max_bytes`, and so at least one.
  Result<std::vector<api::ObjectPtr>> show_some(const api::Resource& row, std::span<const api::ObjectPtr> stored,
                                                size_t max_bytes) const;
  // Converts the first object that needs the row's webhook, to find out whether that works.
  Status check_webhook(const api::Resource& row, std::span<const api::ObjectPtr> stored) const;

  // An object that has the form of one row, in that of another with the same objects. A custom object keeps the
  // fields that the other version lacks.
  Result<Json> convert(const api::Resource& from, const api::Resource& to, Json object) const;
  // A custom object in the version in which it is kept, with the defaults of that.
  Result<Json> kept_form(const api::Resource& row, Json object) const;

 private:
  // One object in one version.
  struct View {
    api::ObjectPtr stored;
    api::ObjectPtr shown;          // null: somebody is at it
    std::optional<Error> why_not;  // it has failed; the next who wants it tries again
  };
  struct Place {
    size_t at;
    std::shared_ptr<View> view;
  };
  // uid, revision, version, and since when that has its schema (CustomKind::since).
  using Key = std::tuple<std::string, int64_t, std::string, int64_t>;
  static Key key_of(const api::Resource& row, const api::Object& stored);
  static size_t size_of(const View& view);

  Status show_others(const api::Resource& row, std::vector<api::ObjectPtr>& objects, const std::vector<size_t>& which,
                     size_t* room) const;
  Status make(const api::Resource& row, std::vector<Place>& places, size_t* room) const;
  // For all who wait. `why_not`: of those that are not there.
  void publish(const api::Resource& row, const std::vector<Place>& places, const Error& why_not) const;
  Result<std::vector<Json>> in_version(const api::Resource& row, std::vector<Json> objects) const;

  CallWebhook call_;
  Random& random_;
  mutable Mutex mutex_;  // guards all below, and what a View gets
  mutable ConditionVariable published_;
  using Known = std::map<Key, std::shared_ptr<View>>;
  mutable Known views_;
  mutable std::deque<Known::iterator> order_;  // of those that are there; the oldest first
  mutable size_t bytes_ = 0;                   // of the same
};

}  // namespace skerry::registry
