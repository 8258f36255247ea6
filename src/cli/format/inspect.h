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
enum class SecondTry { kYes, kNo };

Result<int> inspect(Session& s, const Lookup& lookup, SecondTry second = SecondTry::kYes);

/// One template on one object.
Result<std::string> inspect_text(const Template& shown, const Json& object, SecondTry second);

}  // namespace panal::cli
