#include "cli/container/commands.h"
#include "cli/image/reference.h"
#include "cli/options/key_values.h"

namespace panal::cli {

Result<int> commit_container(Session& s) {
  std::string query = "/commit?container=" + url_encode(s.args.words[0]);
  if (s.args.words.size() > 1) {
    const ImageName name = split_name(s.args.words[1]);
    query += "&repo=" + url_encode(name.repository) + "&tag=" + url_encode(name.tag);
  }
  query += "&comment=" + url_encode(s.args.get("message")) + "&author=" + url_encode(s.args.get("author"));
  for (const auto& change : s.args.all("change")) query += "&changes=" + url_encode(change);
  if (s.args.has("pause") && s.args.has("no-pause"))
    return fail(Code::kInvalid, "conflicting options: --no-pause and --pause cannot be used together");
  if (!s.args.on("pause") || s.args.on("no-pause")) query += "&pause=0";
  TRY(const Json made, s.engine.post(query, JsonObject{}));
  std::puts(text_at(made, {"Id"}).c_str());
  return 0;
}

}  // namespace panal::cli
