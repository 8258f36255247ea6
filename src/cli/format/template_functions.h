// What templates of the command line may call beside Go's own functions.
#pragma once
#include "base/template/template.h"

namespace panal::cli {

/// For values; `for_html`: whether json writes < > & of objects as codes, as for the rows of lists.
const TemplateFunctions& value_functions(bool escape_html);
/// For headings of tables: words stay as they are.
const TemplateFunctions& heading_functions();

}  // namespace panal::cli
