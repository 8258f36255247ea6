// Implements VolumeOperations. It runs a command on this node if that is the primary, and otherwise forwards
// it over one streaming call. The node that runs a command checks the caller's permission.
#pragma once
#include "agent/volumes/access.h"
#include "agent/volumes/commands.h"
#include "agent/volumes/lineage_check.h"

namespace panal {

class VolumeCall;

class CommandRouter final : public VolumeOperations {
 public:
  CommandRouter(const VolumeContext& context, VolumeAccess& access, VolumeCommands& commands,
                LineageCheck& lineage);

  Task<Result<CommandOutput>> run(VolumeCommand command, Source input, Sink output) override;
  Task<Result<BackupInfo>> check_backup(Source archive) override;
  Task<Result<>> adopt(std::string volume, Labels labels, Labels options) override;
  std::optional<VolumeStatus> local_status(const std::string& volume) const override;

 private:
  Result<std::string> find_primary_node(const std::string& name) const;
  Task<Result<std::string>> find_newest_replica(std::string name);
  Task<Result<CommandOutput>> restore_into_new_volume(VolumeCommand command, Source input);
  Task<Result<CommandOutput>> run_here(VolumeCommand command, Source input, Sink output);
  Task<Result<CommandOutput>> forward(std::string node_id, VolumeCommand command, Source input, Sink output);
  Task<Result<CommandOutput>> restore_from_node(VolumeCommand command);
  Task<Result<>> on_call(Peer peer, RpcStream& stream);
  Result<> authorize(const Peer& peer, const VolumeCommand& command) const;

  const VolumeContext& context_;
  VolumeAccess& access_;
  VolumeCommands& commands_;
  LineageCheck& lineage_;
};

}  // namespace panal
