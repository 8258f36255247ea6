// Describes the Engine API's objects as Docker's templates see them. They are Go structs, whose field names
// can differ from the JSON keys and whose fields exist even when the JSON omits them.
#pragma once
#include <string>
#include <vector>

namespace panal::cli {

struct GoField {
  std::string name;
  std::string key;  // the JSON key
  // A struct's name, or string, number, bool, time, duration, mode, bytes or any. The prefixes `*`, `[]` and
  // `{}` make a pointer, a slice and a map.
  std::string type;
  bool is_embedded = false;
  bool omits_empty = false;
};

// Returns null if `type` is not a struct.
const std::vector<GoField>* go_fields(std::string_view type);

}  // namespace panal::cli
