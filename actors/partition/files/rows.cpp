#include "actors/partition/files/rows.hpp"

namespace dunlin::files {

std::optional<v1::ModuleRecord> view::find(table where, const std::string& suffix) const {
  const auto changed = changes_.find({where, suffix});
  return changed != changes_.end() ? changed->second : stored_.get(where, suffix);
}

std::map<std::string, std::string> view::payloads(table where, const std::string& prefix,
                                                  const std::string& from,
                                                  std::size_t rows_max) const {
  std::map<std::string, std::string> all;
  stored_.scan(where, prefix + from, [&](std::string_view suffix, const v1::ModuleRecord& record) {
    if (!suffix.starts_with(prefix)) return false;
    if (!changes_.contains({where, std::string(suffix)})) all.emplace(suffix, record.payload());
    return all.size() < rows_max;
  });
  for (auto one = changes_.lower_bound({where, prefix + from}); one != changes_.end(); ++one) {
    const auto& [in, suffix] = one->first;
    if (in != where || !suffix.starts_with(prefix)) break;
    if (one->second) all.emplace(suffix, one->second->payload());
  }
  while (all.size() > rows_max)
    all.erase(std::prev(all.end()));
  return all;
}

Inode view::inode(std::uint64_t number) const {
  if (auto found = get(rows::inode / number)) return std::move(*found);
  require(number == root_inode, ERR_STALE);
  Inode root;
  root.set_number(root_inode);
  root.set_type(DIRECTORY);
  root.set_mode(0777);
  root.set_links(2);
  return root;
}

Time view::now() const {
  Time time;
  time.set_seconds(stored_.now_ms() / 1000);
  time.set_nanos(static_cast<std::uint32_t>(stored_.now_ms() % 1000) * 1'000'000);
  return time;
}

void transaction::touch(Inode& file) {
  file.set_change(next_tick());
  *file.mutable_ctime() = now();
  put(rows::inode / file.number(), file);
}

void transaction::commit() {
  using machine::status;
  const auto code = writer_.commit(changes_);
  require(code != status::OVER_QUOTA, ERR_DQUOT);
  require(code != status::FENCED, ERR_FENCED);
  require(code == status::OK, ERR_INVAL);
}

}  // namespace dunlin::files
