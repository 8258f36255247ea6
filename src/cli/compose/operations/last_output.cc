#include "cli/compose/operations/last_output.h"

#include <cstdio>

#include "cli/service/failure_report.h"

namespace panal::compose {

void print_last_output(const Context& ctx, const client::ContainerDetails& container) {
  if (ctx.progress != ProgressMode::kText) return;
  const std::vector<std::string> lines =
      cli::read_last_lines(container.has_tty, [&](const auto& options, const client::BodySink& sink) {
        return ctx.client.containers().logs(container.id, options, sink);
      });
  if (lines.empty()) return;

  const OutputLock output_lock;
  std::fprintf(stderr, "The last output of %s:\n", container.name.c_str());
  for (const std::string& line : lines) std::fprintf(stderr, "  | %s\n", line.c_str());
}

}  // namespace panal::compose
