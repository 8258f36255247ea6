// Expands variables and removes quotes, as "Environment replacement" in the Dockerfile reference specifies.
// It supports $name, ${name}, the modifiers :- :+ :? with and without the colon, and # ## % %% / //. Single
// quotes are literal, and the escape character protects the next character.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

// Returns the value of a variable, or nullopt if it is not set.
using Variables = std::function<std::optional<std::string>(const std::string& name)>;
// `values` must outlive the result.
Variables variables_from(const std::map<std::string, std::string>& values);

// Expands the text as one word and removes its quotes.
Result<std::string> expand_word(std::string_view text, char escape, const Variables& variables);
// Expands the text and splits it at unquoted whitespace, including whitespace in values.
Result<std::vector<std::string>> expand_words(std::string_view text, char escape, const Variables& variables);
// Expands the content of a here-document. Quotes are literal, and a backslash protects the next character and
// is removed.
Result<std::string> expand_text(std::string_view text, const Variables& variables);

}  // namespace panal
