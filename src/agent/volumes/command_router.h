// Implements VolumeOperations. It runs a command on this node if that is the primary, and otherwise forwards
// it over one streaming call. The node that runs a command checks the caller's permission.
#pragma once
#include "agent/volumes/access.h"
#include "agent/volumes/commands.h"

namespace panal {

class VolumeCall;

class CommandRouter final : public VolumeOperations {
 public:
  CommandRouter(const VolumeContext& context, VolumeAccess& access, VolumeCommands& commands);

  Task<Result<NamedSnapshot>> snapshot(std::string volume, std::string name) override;
  Task<Result<std::vector<NamedSnapshot>>> list_snapshots(std::string volume) override;
  Task<Result<>> remove_snapshot(std::string volume, std::string name) override;
  Task<Result<>> backup(std::string volume, std::string snapshot, Sink sink) override;
  Task<Result<std::string>> restore(std::string volume, RestoreRequest request) override;
  Task<Result<std::vector<ReplicaCheck>>> verify(std::string volume) override;
  Task<Result<>> adopt(std::string volume, Labels labels, Labels options) override;
  std::optional<VolumeStatus> local_status(const std::string& volume) const override;

 private:
  Result<std::string> find_primary_node(const std::string& name) const;
  std::string address_of(const std::string& node_id) const;
  Task<Result<CommandOutput>> run(VolumeCommand command, Source input = nullptr, Sink output = nullptr);
  Task<Result<CommandOutput>> forward(std::string node_id, VolumeCommand command, Source input, Sink output);
  Task<Result<CommandOutput>> restore_from_node(std::string volume, RestoreRequest request);
  Task<Result<>> on_call(Peer peer, RpcStream& stream);
  Result<> authorize(const Peer& peer, const VolumeCommand& command) const;

  const VolumeContext& context_;
  VolumeAccess& access_;
  VolumeCommands& commands_;
};

}  // namespace panal
