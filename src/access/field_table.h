// Classifies every field of the requests that the role deploy may send. A field without a row is denied, so
// one that is added to a codec stays closed until someone has decided on it.
#pragma once
#include "access/rights.h"

namespace panal::access {

enum class FieldClass {
  kFree,     // Any value affects only the user's own stack.
  kChecked,  // A policy in this directory looks at the value.
  kAdmin,    // It must be unset.
};

// A path starts with "Service", "Volume", "Network" or "Build", and continues with JSON keys. The items of a
// list have the path of the list.
std::optional<FieldClass> classify_field(const std::string& path);
// `decoded` is the encoding of the decoded request, so that it has one notation and no unknown member.
Result<> check_fields(const Rights& rights, const std::string& root, const Json& decoded);

}  // namespace panal::access
