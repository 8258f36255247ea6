// Implements `container commit`.
#include <cstdio>

#include "cli/container/commands.h"
#include "client/containers.h"
#include "client/image_reference.h"

namespace panal::cli {

Result<int> commit_container(Session& session) {
  const Args& args = session.args;
  if (args.has("pause") && args.has("no-pause"))
    return fail(Code::kInvalid, "conflicting options: --no-pause and --pause cannot be used together");
  TRY(const client::ImageReference reference,
      client::split_new_image_name(args.positional.size() > 1 ? args.positional[1] : ""));
  const client::CommitOptions options{.repository = reference.repository,
                                      .tag = reference.tag,
                                      .comment = args.get("message"),
                                      .author = args.get("author"),
                                      .changes = args.get_list("change"),
                                      .pause = args.get_bool("pause") && !args.get_bool("no-pause")};
  TRY(const std::string image_id, session.client.containers().commit(args.positional[0], options));
  std::puts(image_id.c_str());
  return 0;
}

}  // namespace panal::cli
