// A renderer for one pass of one Application, which shows its result to the Translator.
#pragma once

#include "delivery/gitops/translate/translator.h"
#include "delivery/render/isolated.h"

namespace skerry::gitops {

class PreparingRenderer final : public render::Renderer {
 public:
  PreparingRenderer(render::Renderer& inner, Translator& translator, const api::Object& application)
      : Renderer(inner.limits()), inner_(inner), translator_(translator), application_(application) {}

  Result<render::Rendered> render(const tree::Tree& files, const render::Recipe& recipe, const render::Cluster& cluster,
                                  const std::vector<std::string>& secrets) const override {
    render::Rendered rendered = TRY(inner_.render(files, recipe, cluster, secrets));
    TRY(translator_.prepare(application_.json(), rendered));
    return rendered;
  }
  void stop() override { inner_.stop(); }
  bool stopped() const override { return inner_.stopped(); }

 private:
  render::Renderer& inner_;
  Translator& translator_;
  const api::Object& application_;
};

}  // namespace skerry::gitops
