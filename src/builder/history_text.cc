#include "builder/history_text.h"

#include <set>

#include "base/json.h"
#include "base/text.h"

namespace panal {

// Formats a list as Docker's history does: ["a" "b"].
static std::string history_list(const std::vector<std::string>& values) {
  std::string out = "[";
  for (const auto& word : values) out += (out.size() == 1 ? "" : " ") + dump(Json(to_utf8(word)));
  return out + "]";
}

Result<std::string> history_text(const Instruction& instruction, const ImageDraft& draft, char escape,
                                 const Variables& variables) {
  std::string out(keyword_name(instruction.keyword));
  switch (instruction.keyword) {
    case Keyword::kEnv:
    case Keyword::kLabel:
      for (const auto& [name, value] : instruction.pairs) {
        TRY(const std::string key, expand_word(name, escape, variables));
        TRY(const std::string text, expand_word(value, escape, variables));
        out += " " + key + "=" + text;
      }
      return out;
    // From here on, most values come from `draft`, where the instruction has stored them in their final form.
    case Keyword::kCmd:
      return out + " " + history_list(draft.config.cmd.value_or(std::vector<std::string>{}));
    case Keyword::kEntrypoint:
      return out + " " + history_list(draft.config.entrypoint.value_or(std::vector<std::string>{}));
    case Keyword::kShell:
      return out + " " + history_list(draft.config.shell);
    case Keyword::kExpose: {
      std::set<std::string> sorted_ports;  // the order does not affect the cache key
      for (const auto& word : instruction.args) {
        TRY(const auto ports, expand_words(word, escape, variables));
        sorted_ports.insert(ports.begin(), ports.end());
      }
      for (const auto& port : sorted_ports) out += " " + port;
      return out;
    }
    case Keyword::kVolume: {
      std::vector<std::string> paths;
      for (const auto& word : instruction.args) {
        TRY(auto path, expand_word(word, escape, variables));
        paths.push_back(std::move(path));
      }
      return out + " " + history_list(paths);
    }
    case Keyword::kUser:
      return out + " " + draft.config.user;
    case Keyword::kStopsignal:
      return out + " " + draft.config.stop_signal;
    case Keyword::kWorkdir:
      return out + " " + draft.config.working_dir;
    default:
      return instruction.text;
  }
}

std::string nop_history_text(const ImageDraft& draft, const std::string& text) {
  const auto& shell = draft.config.shell;
  return (shell.empty() ? "/bin/sh -c" : join(shell, " ")) + " #(nop) " + text;
}

}  // namespace panal
