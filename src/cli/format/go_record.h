// Converts an API object to the value that a template sees in the Docker CLI.
//
// Templates run on JSON values here, so Go's behavior is emulated with the marker keys of base/template, such
// as kTemplateValue. go_schema.h lists the Go types and their fields.
#pragma once
#include "base/json.h"

namespace panal::cli {

// Fields get their Go names and zero values. The JSON keys stay usable as field names.
Json to_go_record(const Json& object);
// Returns the Labels column of a list. It prints as "k=v,k=v" and keeps the map for `.Label KEY`, because a
// value can contain commas.
Json labels_column(const std::map<std::string, std::string>& labels);

}  // namespace panal::cli
