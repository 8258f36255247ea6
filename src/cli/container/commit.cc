// Implements `container commit`.
#include "cli/container/commands.h"
#include "cli/image/reference.h"
#include "cli/options/key_values.h"

namespace panal::cli {

Result<int> commit_container(Session& session) {
  std::string query = "/commit?container=" + url_encode(session.args.positional[0]);
  if (session.args.positional.size() > 1) {
    const ImageReference name = split_reference(session.args.positional[1]);
    query += "&repo=" + url_encode(name.repository) + "&tag=" + url_encode(name.tag);
  }
  query += "&comment=" + url_encode(session.args.get("message")) +
           "&author=" + url_encode(session.args.get("author"));
  for (const auto& change : session.args.get_list("change")) query += "&changes=" + url_encode(change);
  if (session.args.has("pause") && session.args.has("no-pause"))
    return fail(Code::kInvalid, "conflicting options: --no-pause and --pause cannot be used together");
  if (!session.args.get_bool("pause") || session.args.get_bool("no-pause")) query += "&pause=0";
  TRY(const Json created, session.client.post(query, JsonObject{}));
  std::puts(string_at(created, {"Id"}).c_str());
  return 0;
}

}  // namespace panal::cli
