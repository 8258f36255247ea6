// `inspect` of every noun: whole objects as JSON, or a template on each.
#pragma once
#include <functional>

#include "cli/command/session.h"

namespace panal {
class Template;
}

namespace panal::cli {

/// An object by its name. `typed`: whether templates may also name its fields as the API's JSON does, which
/// Docker tries second for some nouns only.
using Lookup = std::function<Result<Json>(const std::string&)>;
enum class RawFallback { kYes, kNo };

Result<int> run_inspect(Session& session, const Lookup& lookup, RawFallback fallback = RawFallback::kYes);

/// One template on one object.
Result<std::string> render_inspect_template(const Template& parsed_template, const Json& object,
                                            RawFallback fallback);

}  // namespace panal::cli
