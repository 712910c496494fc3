#include "control/apiserver/node_outlines.h"

#include <atomic>
#include <unordered_map>

#include "lib/base/guarded.h"

namespace skerry::apiserver {

class NodeOutlines::Known {
 public:
  struct Outline {
    api::ObjectPtr object;  // with the revision since which it is so
    uint64_t hash = 0;
    int64_t until = 0;
  };

  Outline of(const api::Object& node) {
    const api::Meta& meta = node.meta();
    {
      auto all = by_name_.lock();
      const auto it = all->find(meta.name);
      if (it != all->end() && it->second.object->meta().revision <= meta.revision && meta.revision <= it->second.until)
        return it->second;
    }
    Outline outline = cut_out(node.json(), meta.revision);
    auto all = by_name_.lock();
    if (Outline& kept = (*all)[meta.name]; kept.until < meta.revision) kept = outline;
    return outline;
  }

  void forget(const std::string& name) { by_name_.lock()->erase(name); }

  // Before any watch hears of it.
  void written(const registry::Event& event, const api::ParsedObject& after) {
    const std::string& name = event.object().meta().name;
    same_outline_ = nullptr;
    if (!event.after) forget(name);
    if (!by_name_.lock()->contains(name)) return note_change(event.revision);
    Outline now = cut_out(after.value(), event.after->meta().revision);
    auto all = by_name_.lock();
    Outline& kept = (*all)[name];
    if (event.before && kept.until == event.before->meta().revision && kept.hash == now.hash) {
      kept.until = now.until;
      same_outline_ = event.after.get();
    } else {
      kept = std::move(now);
      note_change(event.revision);
    }
  }

  // Of the one that was written last.
  bool changes_no_outline(const registry::Event& event) const {
    return event.after && event.after.get() == same_outline_;
  }

  // The digests of all nodes. They are kept from a list of that revision until an outline changes.
  void keep_digests(api::OutlineDigests all, int64_t revision) {
    if (auto kept = digests_.lock(); kept->changed_at <= revision) kept->all = std::move(all);
  }
  std::optional<api::OutlineDigests> digests() const { return digests_.lock()->all; }

 private:
  struct Digests {
    int64_t changed_at = 0;
    std::optional<api::OutlineDigests> all;
  };
  void note_change(int64_t revision) {
    auto kept = digests_.lock();
    kept->changed_at = std::max(kept->changed_at, revision);
    kept->all.reset();
  }

  static Outline cut_out(Json node, int64_t revision) {
    node["metadata"]["resourceVersion"] = std::to_string(revision);
    node["metadata"].erase("managedFields");
    api::ObjectPtr object = api::Object::from_json(api::node_outline(std::move(node)));
    const uint64_t hash = api::outline_hash(*object);
    return {std::move(object), hash, revision};
  }

  Guarded<std::unordered_map<std::string, Outline>> by_name_;
  Guarded<Digests> digests_;
  std::atomic<const api::Object*> same_outline_{nullptr};
};

class NodeOutlines::Stream final : public registry::WatchStream {
 public:
  Stream(std::shared_ptr<Known> known, std::unique_ptr<WatchStream> nodes, std::string own,
         std::optional<api::OutlineDigests> has, std::function<void()> wake, std::vector<api::WatchEvent> first)
      : known_(std::move(known)),
        nodes_(std::move(nodes)),
        own_(std::move(own)),
        has_(std::move(has)),
        wake_(std::move(wake)),
        first_(std::move(first)) {}

  Result<std::vector<api::WatchEvent>> next(size_t max) override {
    if (!first_.empty()) return std::exchange(first_, {});
    if (has_) return initial_events();
    std::vector<api::WatchEvent> out;
    for (size_t seen = 0; out.empty();) {
      if (seen >= kMostPassedOver) {
        wake_();
        break;
      }
      auto events = TRY(nodes_->next(max));
      if (events.empty()) break;
      seen += events.size();
      for (api::WatchEvent& event : events)
        if (is_news(event)) out.push_back(std::move(event));
    }
    return out;
  }

  std::optional<api::WatchEvent> bookmark() override { return first_.empty() ? nodes_->bookmark() : std::nullopt; }

 private:
  static constexpr size_t kMostPassedOver = 1000;  // in one call

  bool is_of_another(const api::WatchEvent& event) const {
    return event.type != api::EventType::kBookmark && event.object->meta().name != own_;
  }

  // Cuts its object, too.
  bool is_news(api::WatchEvent& event) {
    if (!is_of_another(event)) return true;
    const int64_t revision = event.object->meta().revision;
    event.object = known_->of(*event.object).object;
    if (event.type == api::EventType::kDeleted) known_->forget(event.object->meta().name);
    return event.type != api::EventType::kModified || event.object->meta().revision == revision;
  }

  // All at once: they are shared, and mostly none is sent.
  Result<std::vector<api::WatchEvent>> initial_events() {
    const api::OutlineDigests has = *std::exchange(has_, std::nullopt);
    api::OutlineDigests there(has.parts());
    std::vector<api::WatchEvent> all;
    uint64_t own_hash = 0;
    while (all.empty() || all.back().type != api::EventType::kBookmark) {
      auto events = TRY(nodes_->next());
      if (events.empty()) return internal_error("initial events have ended without their bookmark");
      for (api::WatchEvent& event : events) {
        if (is_of_another(event)) {
          Known::Outline outline = known_->of(*event.object);
          event.object = std::move(outline.object);
          there.add(event.object->meta().name, outline.hash);
        } else if (event.type != api::EventType::kBookmark) {
          own_hash = known_->of(*event.object).hash;
        }
        all.push_back(std::move(event));
      }
    }
    const std::string signs = has.compare(there);
    there.add(own_, own_hash);
    known_->keep_digests(std::move(there), all.back().object->meta().revision);
    std::erase_if(all, [&](auto& e) { return is_of_another(e) && signs[has.part_of(e.object->meta().name)] == '='; });
    Json end = all.back().object->json();
    end["metadata"]["annotations"][api::OutlineDigests::kLeftOut] = signs;
    all.back().object = api::Object::from_json(end);
    return all;
  }

  const std::shared_ptr<Known> known_;
  const std::unique_ptr<WatchStream> nodes_;
  const std::string own_;
  std::optional<api::OutlineDigests> has_;  // until the initial events are out
  const std::function<void()> wake_;
  std::vector<api::WatchEvent> first_;
};

NodeOutlines::NodeOutlines(registry::Registry& registry) : registry_(registry), known_(std::make_shared<Known>()) {
  registry.observe(api::kNodes, registry::Registry::Moment::kFirst,
                   [known = known_](const registry::Event& event, auto& after) { known->written(event, after); });
}

std::unique_ptr<registry::WatchStream> NodeOutlines::cut(std::unique_ptr<registry::WatchStream> nodes, std::string own,
                                                         std::optional<api::OutlineDigests> has,
                                                         std::function<void()> wake,
                                                         std::vector<api::WatchEvent> first) const {
  // Else each change of a node's status would wake the watches of all nodes.
  nodes->pass_over([known = known_, own](const registry::Event& event) {
    return known->changes_no_outline(event) && event.after->meta().name != own;
  });
  return std::make_unique<Stream>(known_, std::move(nodes), std::move(own), std::move(has), std::move(wake),
                                  std::move(first));
}

std::vector<api::WatchEvent> NodeOutlines::skip_list(const std::string& own, const api::OutlineDigests& has,
                                                     api::Options& options) const {
  if (!options.send_initial_events || !options.allow_bookmarks || options.resource_version_match != "NotOlderThan" ||
      !options.resource_version.empty() || !options.field_selector.empty())
    return {};
  auto still = registry_.hold_still();
  auto there = known_->digests();
  const api::ObjectPtr node = registry_.find(api::kNodes, "", own);
  const std::string revision = std::to_string(registry_.revision());
  still.unlock();
  if (!there || !node || there->parts() != has.parts()) return {};
  there->add(own, -known_->of(*node).hash);
  const std::string signs = has.compare(*there);
  if (signs.find('+') != std::string::npos) return {};
  options.send_initial_events = false;
  options.resource_version_match.clear();
  options.resource_version = revision;
  const Json metadata = {
      {"resourceVersion", revision},
      {"creationTimestamp", nullptr},
      {"annotations", {{"k8s.io/initial-events-end", "true"}, {api::OutlineDigests::kLeftOut, signs}}}};
  return {{api::EventType::kAdded, node},
          {api::EventType::kBookmark,
           api::Object::from_json({{"apiVersion", "v1"}, {"kind", "Node"}, {"metadata", metadata}})}};
}

}  // namespace skerry::apiserver
