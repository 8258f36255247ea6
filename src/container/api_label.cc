#include "container/api_label.h"

#include <algorithm>
#include <array>

#include "base/suggest.h"
#include "base/text.h"
#include "model/container.h"

namespace panal {

Result<bool> wants_read_api(const std::map<std::string, std::string>& labels) {
  for (const auto& [key, value] : labels)
    if (lower(key) == kApiLabel && (key != kApiLabel || value != "read"))
      return fail(Code::kInvalid,
                  "invalid label " + key + "=" + value + ": the only valid one is panal.api=read");
  return labels.contains(kApiLabel);
}

static std::vector<std::string> lowercase_words(const std::string& text) {
  constexpr size_t kMaxComparedBytes = 128;
  std::string spaced = lower(text.substr(0, kMaxComparedBytes));
  std::ranges::replace_if(spaced, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); }, ' ');
  std::vector<std::string> words = split(spaced, ' ');
  std::erase(words, "");
  return words;
}

static bool resembles_word(const std::string& word, const std::string& correct) {
  return !closest_command_word(word, std::array{correct}).empty();
}

static bool means_reading(const std::string& word) {
  return word == "read" || word == "readonly" || word == "ro";
}

bool resembles_api_label(const std::string& key, const std::string& value) {
  std::vector<std::string> words = lowercase_words(key);
  words.resize(std::max<size_t>(words.size(), 2));
  const std::string &first = words[0], &second = words[1];
  if (first == "panalapi" || (first == "panal" && (second.starts_with("api") || means_reading(second))))
    return true;
  if (first == "panal" && second != "app" && resembles_word(second, "api")) return true;

  // A key such as "panel.api" or "panal.app" belongs to the user, unless the label asks for reading.
  const bool has_read_value = means_reading(join(lowercase_words(value), ""));
  if (has_read_value && std::ranges::count(words, "panal") > 0) return true;
  return (has_read_value || std::ranges::any_of(words, means_reading)) &&
         resembles_word(first + "." + second, kApiLabel);
}

Result<> check_api_label_spelling(const std::map<std::string, std::string>& labels) {
  if (labels.contains(kApiLabel)) return {};
  for (const auto& [key, value] : labels)
    if (resembles_api_label(key, value))
      return fail(Code::kInvalid, "unknown label " + key + ": did you mean panal.api=read?");
  return {};
}

}  // namespace panal
