#include "base/json.h"

namespace panal {

PANAL_JSON_VALUES()

}  // namespace panal
