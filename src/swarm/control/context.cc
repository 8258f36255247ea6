#include "swarm/control/context.h"

#include "store/rules.h"

namespace panal::control {

std::unexpected<Error> invalid_argument(const std::string& reason) {
  return fail(Code::kInvalid, "rpc error: code = InvalidArgument desc = " + reason);
}

std::unexpected<Error> failed_precondition(const std::string& reason) {
  return fail(Code::kInvalid, "rpc error: code = FailedPrecondition desc = " + reason);
}

Result<> check_version(const Meta& current, uint64_t version) {
  if (version < current.user_version || version > current.version) return out_of_sequence();
  return {};
}

Command creation(const Context& context, Kind kind, Object object) {
  Command command;
  command.time = context.now;
  // The base version 0 requires that the object does not exist yet.
  command.put(kind, std::move(object), 0);
  return command;
}

Result<Command> replacement(const Context& context, Kind kind, Object object, uint64_t version) {
  const Meta current = std::visit([](const auto& stored) { return stored.meta; }, object);
  TRYV(check_version(current, version));
  Command command;
  command.time = context.now;
  // The base is the stored version and not the client's, which may predate a write of the system.
  command.put(kind, std::move(object), current.version);
  return command;
}

Command removal(const Context& context, Kind kind, const std::string& id) {
  Command command;
  command.time = context.now;
  command.remove(kind, id);
  return command;
}

}  // namespace panal::control
