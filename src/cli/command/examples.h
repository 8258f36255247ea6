// Provides the examples and notes that `--help` and the CLI reference show for the main commands.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace panal::cli {

struct Example {
  std::string_view command;  // the full name, such as "container run" or "compose up"
  std::string_view description;
  std::string_view arguments;
};

std::vector<Example> find_examples(std::string_view command);
// Formats the example as a user types it. `command_path` is the program and the command, such as "panal run".
std::string format_example(const Example& example, const std::string& command_path);

// Returns the paragraph that follows the command's one-line description. Most commands have none.
std::string_view find_note(std::string_view command);

}  // namespace panal::cli
