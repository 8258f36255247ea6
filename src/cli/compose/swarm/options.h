// The options of a stack deployment, which `stack deploy`, `compose up --swarm` and the web UI share.
#pragma once
#include <set>

#include "cli/command/session.h"
#include "cli/compose/operations/images.h"
#include "cli/compose/operations/local_files.h"
#include "compose/stack/steps.h"

namespace panal::compose {

using MessageSink = std::function<void(const std::string&)>;

// When a service's image is pinned to its current digest in the registry.
enum class ResolveImage { kAlways, kIfChanged, kNever };

// Whether the swarm rolls the whole stack back if one service fails, and whether the client waits for that.
enum class Atomic {
  kNo,
  kDetached,
  kAwaited,
  kIfLeaderWrites,  // kAwaited, but kNo with single writes
  kUnattended,      // The client only hands it over, so a failure becomes a problem of the swarm.
};

// Whether the client waits for the result, and which command's messages it prints.
enum class WaitMode { kNo, kStack, kCompose };

struct DeployOptions {
  StepOptions steps = {};
  WaitMode wait = WaitMode::kNo;
  bool ignores_ports = false;    // A closed port causes only a warning.
  int wait_timeout_seconds = 0;  // The client gives up if no service gets ready for so long. 0 is unlimited.
  std::chrono::seconds timeout = {};  // The leader fails the deployment after this time. 0 is unlimited.
  Atomic atomic = Atomic::kNo;
  Json project = nullptr;  // what `panal deploy` adds to the request

  ImageOptions images = {};  // PullPolicy::kMissing keeps the digest of an unchanged image.
  ResolveImage resolve_image = ResolveImage::kAlways;
  bool keeps_images = false;  // An unchanged reference keeps its digest, unless `pull_policy` is always.
  bool resolves_in_dry_run = false;  // Otherwise, a dry run assumes that no tag has moved.
  bool send_credentials = false;     // gives the nodes the user's registry credentials
  bool shows_progress = true;        // on stderr

  MessageSink report = print_line;
  MessageSink warn = compose::warn;
  MessageSink report_failure = cli::print_error;  // receives the lines about failed tasks
  MessageSink report_undo = nullptr;  // receives the reason for the exit code 2; unset: `warn` does
  MessageSink warn_about_image = cli::print_error;            // as `service create` does
  ReadFile read = read_project_file;                          // reads secrets and configs
  std::function<bool()> is_cancelled = [] { return false; };  // polled during waits
};

}  // namespace panal::compose
