#include "app/config/layout_settings.h"

namespace skerry::app {

Layout layout_of(const Options& options) {
  Layout layout;
  layout.data_dir = absolute_folder(options.text("data-dir"));
  layout.run_dir = absolute_folder(options.text("run-dir"));
  layout.instance = options.text("instance");
  return layout;
}

Result<Layout> make_layout(const Options& options) {
  Layout layout = layout_of(options);
  TRY(create_directories(layout));
  return layout;
}

}  // namespace skerry::app
