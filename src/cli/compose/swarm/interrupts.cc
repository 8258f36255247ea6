#include "cli/compose/swarm/interrupts.h"

#include "cli/compose/swarm/polling.h"
#include "cli/service/progress.h"
#include "cli/terminal/signals.h"

namespace panal::compose {

Result<int> run_interruptibly(const std::string& stack, DeployOptions options,
                              const std::function<Result<int>(const DeployOptions&)>& work) {
  std::optional<cli::SignalPipe> signals;
  int signal_number = 0;
  options.is_cancelled = [&] {
    if (!signals) signals.emplace(cli::SignalPipe::Set::kInterrupts);
    if (signal_number == 0) signal_number = signals->next();
    return signal_number != 0;
  };
  const Result<int> code = work(options);
  if (!signals || !options.is_cancelled()) return code;

  if (!code && !code.error().is(kLeftRunning)) {
    cli::print_error(code.error().message);
  } else if (!code && options.atomic == Atomic::kNo) {
    cli::print_background_notice("stack ps " + stack);
  } else if (!code) {
    // "stack ps" omits a project's containers.
    cli::print_background_notice("status");
    cli::print_error("To stop the deployment and undo it, run: panal stack cancel " + stack);
  }
  return cli::terminate_with_signal(signal_number);
}

}  // namespace panal::compose
