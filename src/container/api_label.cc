#include "container/api_label.h"

#include "base/text.h"
#include "model/container.h"

namespace panal {

Result<bool> wants_read_api(const std::map<std::string, std::string>& labels) {
  for (const auto& [key, value] : labels)
    if (lower(key) == kApiLabel && (key != kApiLabel || value != "read"))
      return fail(Code::kInvalid,
                  "invalid label " + key + "=" + value + ": the only valid one is panal.api=read");
  return labels.contains(kApiLabel);
}

}  // namespace panal
