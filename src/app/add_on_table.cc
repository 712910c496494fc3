#include "app/add_on_table.h"

namespace skerry::app {

std::vector<AddOnRow> add_on_table([[maybe_unused]] const Options& options, [[maybe_unused]] const Layout& layout) {
  std::vector<AddOnRow> rows;

  // Sources and Applications.

  // HelmCharts.

  // The fleet.

  // Ingresses.

  // Progressive delivery.

  return rows;
}

}  // namespace skerry::app
