// Declares the handlers of the `container` commands, grouped by the file that defines them.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// lifecycle.cc
Result<int> stop_containers(Session& session);
Result<int> restart_containers(Session& session);
Result<int> kill_containers(Session& session);
Result<int> remove_containers(Session& session);
Result<int> pause_containers(Session& session);
Result<int> unpause_containers(Session& session);
Result<int> wait_containers(Session& session);
Result<int> rename_container(Session& session);
Result<int> update_containers(Session& session);
// inspect.cc
Result<int> list_containers(Session& session);
Result<int> show_logs(Session& session);
Result<int> show_top(Session& session);
Result<int> show_diff(Session& session);
Result<int> show_ports(Session& session);
Result<int> inspect_containers(Session& session);
// stats.cc
Result<int> show_stats(Session& session);
// copy.cc
Result<int> copy_files(Session& session);
Result<int> export_container(Session& session);
Result<int> commit_container(Session& session);
// run.cc
Result<int> run_container(Session& session);
Result<int> create_container(Session& session);
// attach.cc
Result<int> start_containers(Session& session);
Result<int> attach_container(Session& session);
Result<int> exec_in_container(Session& session);

// The flags of `create` and `run`. `update` shares the resource flags.
Flags create_flags();
Flags resource_flags();

}  // namespace panal::cli
