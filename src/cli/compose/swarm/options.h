// The options of a stack deployment, which `stack deploy`, `compose up --swarm` and the web UI share.
#pragma once
#include <set>

#include "cli/command/session.h"
#include "cli/compose/operations/images.h"
#include "cli/compose/operations/local_files.h"

namespace panal::compose {

using MessageSink = std::function<void(const std::string&)>;

// When a service's image is pinned to its current digest in the registry.
enum class ResolveImage { kAlways, kIfChanged, kNever };

// Whether the swarm rolls the whole stack back if one service fails, and whether the client waits for that.
enum class Atomic { kNo, kDetached, kAwaited };

struct DeployOptions {
  std::vector<std::string> services = {};               // in deployment order; empty selects all
  std::map<std::string, RecreatePolicy> recreate = {};  // by service; the default is kIfChanged
  bool prune = false;                                   // removes services that are no longer in the file
  bool prune_disabled = true;                           // `prune` also removes services of inactive profiles
  bool wait = false;                                    // waits until all services have converged
  bool wait_for_ports = true;                           // Otherwise, the wait only warns of a closed port.
  bool wait_for_dependencies = true;
  int wait_timeout_seconds = 0;  // for each service; 0 is unlimited
  Atomic atomic = Atomic::kNo;

  ImageOptions images = {};  // PullPolicy::kMissing keeps the digest of an unchanged image.
  ResolveImage resolve_image = ResolveImage::kAlways;
  bool resolves_in_dry_run = false;  // Otherwise, a dry run assumes that no tag has moved.
  bool send_credentials = false;     // gives the nodes the user's registry credentials
  bool shows_progress = true;        // on stderr

  MessageSink report = print_line;
  MessageSink warn = compose::warn;
  MessageSink report_failure = cli::print_error;              // receives the lines about failed tasks
  MessageSink warn_about_image = cli::print_error;            // as `service create` does
  ReadFile read = read_project_file;                          // reads secrets and configs
  std::function<bool()> is_cancelled = [] { return false; };  // polled during waits
};

}  // namespace panal::compose
