// The newest scrub of the cluster, and of some buckets.
#include "actors/partition/damage/rows.hpp"

namespace dunlin::damage {

using machine::status;

static constexpr std::string_view scrub_prefix = "scrub/";
static constexpr std::size_t bucket_scrubs_max = 32;
static constexpr int damaged_pages_max = 1024;

static std::string scrub_row(const std::string& bucket) {
  return std::string(scrub_prefix) + bucket;
}

static void add_hints(Scrub::Hints& to, const Scrub::Hints& more) {
  to.set_pages_are_lost(to.pages_are_lost() || more.pages_are_lost());
  std::set<std::string> pages(to.damaged().begin(), to.damaged().end());
  pages.insert(more.damaged().begin(), more.damaged().end());
  to.set_more_are_damaged(to.more_are_damaged() || more.more_are_damaged() ||
                          std::cmp_greater(pages.size(), damaged_pages_max));
  if (to.more_are_damaged()) pages.clear();
  to.mutable_damaged()->Assign(pages.begin(), pages.end());
}

static status::Status store_scrub(machine::module_writer& rows, Scrub one) {
  one.set_step(rows.next_tick());
  one.set_saved_ms(rows.now_ms());
  return write_row(rows, scrub_row(one.bucket()), one) ? status::OK : status::INVALID;
}

/// The new scrub takes over the hints that the former one has not dealt with.
static status::Status begin_scrub(machine::module_writer& rows, Scrub fresh, const Scrub& former) {
  if (!former.progress().done() || former.progress().unchecked() > 0)
    add_hints(*fresh.mutable_hints(), former.hints());
  add_hints(*fresh.mutable_hints(), former.next());
  fresh.set_last_deep(former.last_deep());
  fresh.clear_next();
  fresh.clear_progress();
  fresh.clear_left_out();
  fresh.set_number(rows.next_tick());
  fresh.set_started_ms(rows.now_ms());
  return store_scrub(rows, std::move(fresh));
}

/// Forgets the oldest finished scrub of a bucket if that is necessary.
static bool make_room_for_scrub(machine::module_writer& rows) {
  auto all = list_scrubs(rows);
  std::erase_if(all, [](const Scrub& one) { return one.bucket().empty(); });
  if (all.size() < bucket_scrubs_max) return true;
  std::erase_if(all, [](const Scrub& one) { return !one.progress().done(); });
  if (all.empty()) return false;
  rows.erase(damage_table, scrub_row(std::ranges::min_element(all, {}, &Scrub::step)->bucket()));
  return true;
}

std::optional<Scrub> find_scrub(const machine::module_reader& rows, const std::string& bucket) {
  return read_row<Scrub>(rows, scrub_row(bucket));
}

std::vector<Scrub> list_scrubs(const machine::module_reader& rows) {
  std::vector<Scrub> all;
  rows.scan(damage_table, scrub_prefix,
            [&](std::string_view suffix, const v1::ModuleRecord& record) {
              if (!suffix.starts_with(scrub_prefix)) return false;
              all.push_back(machine::context::parse<Scrub>(record.payload()));
              return true;
            });
  return all;
}

status::Status start_scrub(machine::module_writer& rows, const Scrub& wish) {
  auto former = find_scrub(rows, wish.bucket());
  if (!former && !wish.bucket().empty() && !make_room_for_scrub(rows)) return status::AT_LIMIT;
  if (!former || former->progress().done() || wish.cause() == Scrub::ORDER)
    return begin_scrub(rows, wish, former.value_or(Scrub()));
  if (wish.cause() != Scrub::DAMAGE) return status::OK;
  // Starting again could keep the scrub from ever reaching the last buckets.
  add_hints(*former->mutable_next(), wish.hints());
  return write_row(rows, scrub_row(wish.bucket()), *former) ? status::OK : status::INVALID;
}

status::Status save_scrub(machine::module_writer& rows, const Scrub& saved, Counts& counts) {
  auto known = find_scrub(rows, saved.bucket());
  if (!known || known->step() != saved.step()) return status::PRECONDITION_FAILED;
  known->set_node(saved.node());
  const auto& progress = *known->mutable_progress() = saved.progress();
  if (progress.done() && known->deep()) known->set_last_deep(known->number());
  if (progress.done() && progress.unchecked() == 0 && saved.bucket().empty() && !known->left_out())
    counts.set_overflowed(false);
  if (!progress.done() || !known->has_next()) return store_scrub(rows, std::move(*known));
  Scrub following;
  following.set_cause(Scrub::DAMAGE);
  following.set_node(saved.node());
  *following.mutable_lost_nodes() = known->lost_nodes();
  return begin_scrub(rows, std::move(following), *known);
}

void note_left_out(machine::module_writer& rows) {
  auto running = find_scrub(rows, "");
  if (!running || running->left_out()) return;
  running->set_left_out(true);
  write_row(rows, scrub_row(""), *running);
}

}  // namespace dunlin::damage
