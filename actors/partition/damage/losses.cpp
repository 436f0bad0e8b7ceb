// The list of lost objects.
#include "actors/partition/damage/rows.hpp"
#include "messages/bucket_hash.hpp"

namespace dunlin::damage {

static constexpr std::string_view loss_prefix = "lost/";
static constexpr int losses_at_once = 256;

/// A key may be too long for a suffix, so the row has its beginning and its hash.
static std::string loss_row(const Target& of) {
  constexpr std::size_t key_bytes_kept = 900;
  return std::string(loss_prefix) + of.bucket_id() + keys::number(of.inode()) +
         of.key().substr(0, key_bytes_kept) + '\0' + keys::number(bucket_hash(of.key())) +
         keys::number(of.place());
}

static void count_loss(Counts& counts, const Loss& one, int step) {
  if (one.accepted())
    counts.set_accepted(counts.accepted() + step);
  else
    counts.set_lost(counts.lost() + step);
}

std::optional<Loss> find_loss(const machine::module_reader& rows, const Target& of) {
  return read_row<Loss>(rows, loss_row(of));
}

void list_losses(const machine::module_reader& rows, const ListQuery::Page& page,
                 ListReply& reply) {
  const auto prefix = std::string(loss_prefix) + page.bucket_id();
  std::size_t bytes = 0;
  rows.scan(damage_table, std::max(prefix, page.after()),
            [&](std::string_view suffix, const v1::ModuleRecord& record) {
              if (!suffix.starts_with(prefix)) return false;
              if (reply.losses_size() == losses_at_once || bytes > machine::reply_bytes_max / 2) {
                reply.set_next(std::string(suffix));
                return false;
              }
              bytes += record.payload().size();
              *reply.add_losses() = machine::context::parse<Loss>(record.payload());
              return true;
            });
}

bool add_loss(machine::module_writer& rows, Loss found, Counts& counts) {
  const auto known = find_loss(rows, found.target());
  if (!known && counts.lost() + counts.accepted() >= losses_max) return false;
  // An operator has accepted only what was lost then.
  const auto is_news = !known || found.lost_bytes() > known->lost_bytes();
  found.set_accepted(!is_news && known->accepted());
  found.set_found_ms(known ? known->found_ms() : rows.now_ms());
  if (!is_news) found.set_lost_bytes(known->lost_bytes());
  if (!write_row(rows, loss_row(found.target()), found)) return false;
  if (known) count_loss(counts, *known, -1);
  count_loss(counts, found, 1);
  if (is_news) counts.set_generation(counts.generation() + 1);
  return true;
}

void clear_loss(machine::module_writer& rows, const Target& of, Counts& counts) {
  const auto known = find_loss(rows, of);
  if (!known) return;
  count_loss(counts, *known, -1);
  rows.erase(damage_table, loss_row(of));
}

void accept_losses(machine::module_writer& rows, const ListCommand::Accept& wish, Counts& counts,
                   ListReply& reply) {
  ListQuery::Page page;
  page.set_bucket_id(wish.bucket_id());
  page.set_after(wish.after());
  list_losses(rows, page, reply);
  for (auto& one : *reply.mutable_losses()) {
    if (one.accepted()) continue;
    one.set_accepted(true);
    if (!write_row(rows, loss_row(one.target()), one)) continue;
    counts.set_lost(counts.lost() - 1);
    counts.set_accepted(counts.accepted() + 1);
  }
  reply.clear_losses();
  if (wish.bucket_id().empty() && reply.next().empty()) counts.set_overflowed(false);
}

}  // namespace dunlin::damage
