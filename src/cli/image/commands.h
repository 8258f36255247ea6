// Declares the handlers of the `image` commands, grouped by the file that defines them.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// images.cc
Result<int> list_images(Session& session);
Result<int> show_history(Session& session);
Result<int> tag_image(Session& session);
Result<int> remove_images(Session& session);
Result<int> inspect_images(Session& session);
Result<int> search_images(Session& session);
// tree.cc
Result<int> show_image_tree(const Session& session, const Json& images);
// transfer.cc
Result<int> pull_images(Session& session);
Result<int> push_images(Session& session);
Result<int> save_images(Session& session);
Result<int> load_images(Session& session);
Result<int> import_image(Session& session);
Result<int> log_in(Session& session);
Result<int> log_out(Session& session);

std::string image_path(const std::string& name, std::string_view rest = {});
// Formats an image under one of its references as a list row.
JsonObject image_row(const Json& image, const std::string& repository, const std::string& tag,
                     const std::string& digest, bool no_trunc);

}  // namespace panal::cli
