// ClientCharts: the charts of `kubectl kustomize --enable-helm`, from the disk or from their repositories.
#pragma once

#include "delivery/render/kustomize_charts.h"

namespace skerry::kubectl {

class ClientCharts {
 public:
  ClientCharts();
  ClientCharts(const ClientCharts&) = delete;

  render::KustomizeCharts& renderer() { return renderer_; }

 private:
  const render::Cluster cluster_;
  render::KustomizeCharts renderer_;
};

}  // namespace skerry::kubectl
