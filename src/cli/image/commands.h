// What the commands on images do, by file.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// images.cc
Result<int> list_images(Session& s);
Result<int> show_history(Session& s);
Result<int> tag_image(Session& s);
Result<int> remove_images(Session& s);
Result<int> inspect_images(Session& s);
Result<int> search_images(Session& s);
// tree.cc
Result<int> show_image_tree(const Session& s, const Json& images);
// transfer.cc
Result<int> pull_images(Session& s);
Result<int> push_images(Session& s);
Result<int> save_images(Session& s);
Result<int> load_images(Session& s);
Result<int> import_image(Session& s);
Result<int> log_in(Session& s);
Result<int> log_out(Session& s);

std::string image_path(const std::string& name, std::string_view rest = {});
/// An image under one of its names, as a list's row.
JsonObject image_row(const Json& image, const std::string& repository, const std::string& tag,
                     const std::string& digest, bool whole);

}  // namespace panal::cli
