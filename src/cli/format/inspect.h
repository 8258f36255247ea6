// Implements the output of all `inspect` commands: the objects as JSON, or a template applied to each.
#pragma once
#include <functional>

#include "cli/command/session.h"

namespace panal {
class Template;
}

namespace panal::cli {

// Fetches an object by its name.
using Lookup = std::function<Result<Json>(const std::string&)>;
// Whether a template that fails on the Go struct is run again on the raw JSON. The Docker CLI does that only
// for some object types.
enum class RawFallback { kYes, kNo };

// Looks up each positional argument and prints the objects as --format specifies. Returns the exit code: 1 if
// a lookup or a template run failed, and 64 if the template cannot be parsed.
Result<int> run_inspect(Session& session, const Lookup& lookup, RawFallback fallback = RawFallback::kYes);

// Like run_inspect(), but with --pretty it prints the summary of each object and stops at the first error.
Result<int> run_pretty_inspect(Session& session, const Lookup& lookup,
                               const std::function<std::string(Json)>& summarize, RawFallback fallback);

// Applies a template to one object.
Result<std::string> render_inspect_template(const Template& parsed_template, const Json& object,
                                            RawFallback fallback);

}  // namespace panal::cli
