// What the commands on containers do, by file.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// life.cc
Result<int> stop_containers(Session& s);
Result<int> restart_containers(Session& s);
Result<int> kill_containers(Session& s);
Result<int> remove_containers(Session& s);
Result<int> pause_containers(Session& s);
Result<int> unpause_containers(Session& s);
Result<int> wait_containers(Session& s);
Result<int> rename_container(Session& s);
Result<int> update_containers(Session& s);
// look.cc
Result<int> show_logs(Session& s);
Result<int> show_top(Session& s);
Result<int> show_changes(Session& s);
Result<int> show_ports(Session& s);
Result<int> inspect_containers(Session& s);
// stats.cc
Result<int> show_stats(Session& s);
// files.cc, commit.cc
Result<int> copy_files(Session& s);
Result<int> export_container(Session& s);
Result<int> commit_container(Session& s);
// run.cc, start.cc, exec.cc
Result<int> run_container(Session& s);
Result<int> create_container(Session& s);
Result<int> start_containers(Session& s);
Result<int> attach_container(Session& s);
Result<int> exec_in_container(Session& s);

/// The flags of create and run, and those for the resources that update changes, too.
Flags create_flags();
Flags resource_flags();

std::string container_path(const std::string& name, std::string_view rest = {});

}  // namespace panal::cli
