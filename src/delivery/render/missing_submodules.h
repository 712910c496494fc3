// Rendering a tree that lacks Git submodules (lib/tree/missing.h).
#pragma once

#include "delivery/render/render.h"

namespace skerry::render {

using RenderTree = Result<Rendered> (*)(const tree::Tree&, const Recipe&, const Cluster&);

// `strictly` fails if it may need a missing submodule. It is then repeated without them, and the result has a note
// for each that it would have read, and their placeholders among its files.
// Fails with ServiceUnavailable if the recipe names a file of one, the last rendering has read one, or it is required.
Result<Rendered> render_around_submodules(RenderTree strictly, const tree::Tree& files, const Recipe& recipe,
                                          const Cluster& cluster);

}  // namespace skerry::render
