// Go's own functions of templates, and how it prints values.
#pragma once
#include "base/template/template.h"

namespace panal {

/// `and` and `or` are not among them: they look at no more than they need.
const TemplateFunctions& template_builtins();
/// False of nothing, false, 0 and what is empty.
bool is_template_true(const Json& value);
/// As {{.}} shows it.
std::string format_template_value(const Json& member);

}  // namespace panal
