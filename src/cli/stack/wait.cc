#include "cli/stack/wait.h"

namespace panal::cli {

void print_stack_warning(const std::string& text) { print_error("WARNING: " + text); }

Result<compose::DeployOptions> stack_wait_options(const Args& args) {
  const Duration timeout = parse_duration(args.get("timeout")).value_or(0s);
  if (timeout < 0s) return fail(Code::kInvalid, "--timeout cannot be negative");
  return compose::DeployOptions{.timeout = std::chrono::ceil<std::chrono::seconds>(timeout),
                                .shows_progress = !args.get_bool("quiet"),
                                .warn = print_stack_warning};
}

}  // namespace panal::cli
