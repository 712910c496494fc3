#include "delivery/gitops/part.h"

#include "delivery/gitops/applications/applications.h"
#include "lib/os/memory_limit.h"
#include "lib/tree/store.h"

namespace skerry::gitops {
namespace {

struct GitopsPart final : client::AddOn {
  explicit GitopsPart(client::AddOnContext& context)
      : store(context.server_dir + "/gitops/trees"), sources(context.client, context.executor, store) {}

  void start() override {
    sources.start();
    for (const auto& member : members) member->start();
  }
  void stop() override {
    sources.stop();  // first: it ends the fetches for which the others may be waiting
    for (const auto& member : members) member->stop();
  }
  std::string metrics() const override {
    std::string out;
    for (const auto& member : members) out += member->metrics();
    return out;
  }

  tree::Store store;
  Sources sources;
  std::vector<std::unique_ptr<client::AddOn>> members;
};

}  // namespace

Result<std::unique_ptr<client::AddOn>> make_part(client::AddOnContext& context, const std::vector<Guest>& guests,
                                                 const std::vector<DialectChoice>& dialects) {
  auto part = std::make_unique<GitopsPart>(context);
  auto renderer = std::make_unique<render::IsolatedRenderer>(render::Limits::for_memory(os::memory_limit()));
  auto translator = std::make_unique<Translator>(context, part->sources, dialects);
  part->members.push_back(make_applications(context, part->sources, std::move(renderer), translator.get()));
  part->members.push_back(std::move(translator));
  for (const Guest& guest : guests)
    if (auto member = TRY(guest(context, part->sources))) part->members.push_back(std::move(member));
  return std::unique_ptr<client::AddOn>(std::move(part));
}

}  // namespace skerry::gitops
