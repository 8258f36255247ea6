#include "builder/builder.h"

#include "base/fd.h"

namespace panal {

Task<void> Builder::remove_stale_dirs() {
  const auto entries = list_dir(deps_.dir);
  for (const auto& name : entries)
    // These three directories persist across builds. Every other entry is the workspace of one build.
    if (name != "cache" && name != "contexts" && name != "history")
      co_await remove_build_dir(deps_, deps_.dir + "/" + name);
}

}  // namespace panal
