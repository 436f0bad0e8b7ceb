#include "messages/body_name.hpp"
#include "messages/query_type.hpp"
#include "runtime/client/call.hpp"
#include "runtime/client/lease_board.hpp"
#include "runtime/observe/reached.hpp"

#include <caf/send.hpp>

namespace dunlin::cluster_io {

/// The router gives up first, so that its more precise error is heard.
static constexpr std::chrono::milliseconds grace{1000};

template <class Handle>
static void replace(Handle& helper, Handle next) {
  if (helper) caf::anon_send_exit(helper, caf::exit_reason::user_shutdown);
  helper = std::move(next);
}

actor_client::~actor_client() {
  replace(reader_, {});
  replace(writer_, {});
}

answer<v1::CommandReply> actor_client::execute(v1::Route to, v1::Command command) {
  const call_name name{hop::kind::router, body_name(command)};
  v1::RoutedCommand message;
  *message.mutable_route() = std::move(to);
  *message.mutable_command() = std::move(command);
  message.mutable_command()->set_trace_id(trace_id_);
  if (cause) *message.mutable_command()->mutable_cause() = *cause;
  message.set_timeout_ms(static_cast<std::uint32_t>(with_->metadata_timeout.count()));
  return call<v1::CommandReply, v1::CommandReply>(
      with_->router, with_->metadata_timeout + grace, std::move(message),
      [](const v1::CommandReply& reply) { return reply; }, name);
}

answer<v1::QueryReply> actor_client::ask(v1::Route to, v1::PartitionQuery query) {
  count_query(type_of(query));
  const call_name name{hop::kind::router, body_name(query)};
  v1::RoutedQuery message;
  *message.mutable_route() = std::move(to);
  *message.mutable_query() = std::move(query);
  message.mutable_query()->set_trace_id(trace_id_);
  message.set_timeout_ms(static_cast<std::uint32_t>(with_->metadata_timeout.count()));
  return call<v1::QueryReply, v1::QueryReply>(
      with_->router, with_->metadata_timeout + grace, std::move(message),
      [](const v1::QueryReply& reply) { return reply; }, name);
}

std::optional<cache_answer> actor_client::leased(std::string_view type, std::string_view key) {
  auto held = with_->leases ? with_->leases->find(type, key) : std::nullopt;
  if (held && held->confirmed && with_->hops && !trace_id_.empty()) {
    auto step = hop_since({hop::kind::cache, type}, hop_time(actor_));
    step.detail = "leased";
    with_->hops->add(std::move(step));
  }
  return held;
}

coro::async<bool> actor_client::confirm(std::vector<leased_item> items) {
  check_leases open;
  for (const auto& one : items)
    if (!one.answer.lease->holds()) open.all.push_back(one.answer.lease);
  return coro::async<bool>{
      [this, open = std::move(open), items = std::move(items)](auto done) mutable {
        const call_name name{hop::kind::cache, items.empty() ? "" : items.front().type};
        auto conclude = [this, asked = hop_time(actor_), items = std::move(items),
                         done](result<bool> current) mutable {
          const auto is_served = current && *current;
          for (auto& one : items) {
            if (!is_served || one.answer.confirmed) continue;
            // A confirmation proves the item current when it was asked for, not when it arrives.
            one.answer.age = std::chrono::ceil<std::chrono::milliseconds>(hop_time(actor_) - asked);
            with_->leases->count_hit(one);
          }
          done(is_served);
        };
        if (open.all.empty()) return conclude(true);
        call<bool, leases_checked>(
            with_->lease_holder, with_->cache_timeout, std::move(open),
            [](leases_checked checked) { return checked.are_current; }, name)
            .then(std::move(conclude));
      }};
}

answer<cache_answer> actor_client::look_up(std::string_view type, std::string key, bool confirmed) {
  auto held = leased(type, key);
  if (!held) return ask_cache(type, std::move(key), confirmed);
  if (held->confirmed) return coro::ready(result<cache_answer>(std::move(*held)));
  return answer<cache_answer>{
      [this, confirmed, item = leased_item{type, std::move(key), std::move(*held)}](auto done) {
        confirm({item}).then([this, confirmed, item, done](bool is_current) mutable {
          if (!is_current) return ask_cache(item.type, std::move(item.key), confirmed).then(done);
          item.answer.confirmed = true;
          done(std::move(item.answer));
        });
      }};
}

answer<cache_answer> actor_client::ask_cache(std::string_view type, std::string key,
                                             bool confirmed) {
  // It gives up after the router, with the router's error.
  return call<cache_answer, cache_answer>(cache(type), with_->metadata_timeout + 2 * grace,
                                          cache_look_up{std::move(key), confirmed, trace_id_},
                                          [this, type](const cache_answer& answer) {
                                            if (!answer.from_cache) count_query(type);
                                            return answer;
                                          },
                                          {hop::kind::cache, type});
}

answer<std::uint64_t> actor_client::begin_write(std::string_view type, std::string key) {
  return call<std::uint64_t, cache_ticket>(cache(type), with_->cache_timeout,
                                           cache_begin_write{std::move(key)},
                                           [](cache_ticket ticket) { return ticket.id; }, {});
}

answer<void> actor_client::end_write(std::string_view type, cache_written what) {
  // In their mailboxes before the client has its answer, so also before what it asks next.
  const auto [first, last] = with_->beside.equal_range(type);
  for (auto other = first; other != last; ++other)
    caf::anon_send(other->second, cache_written{0, what.key});
  return call<void, accepted>(cache(type), with_->cache_timeout, std::move(what),
                              [](accepted) { return result<void>(); }, {});
}

answer<kms::bucket_key> actor_client::ask_key_service(const kms::bucket_key_call& wanted) {
  return call<kms::bucket_key, kms::bucket_key>(with_->key_service, with_->metadata_timeout, wanted,
                                                [](const kms::bucket_key& key) { return key; }, {});
}

answer<void> actor_client::open_write(v1::Item item) {
  dunlin::open_write request{std::move(item), trace_id_, placement};
  request.placement.set_background(read_hint.background());
  return call<void, object_writer_actor>(with_->coordinator, with_->object_timeout,
                                         std::move(request),
                                         [this](const object_writer_actor& writer) {
                                           replace(writer_, writer);
                                           return result<void>();
                                         },
                                         {});
}

answer<void> actor_client::write(buffer bytes) {
  patience_.moved(bytes->size());
  return call<void, accepted>(writer_, with_->object_timeout, object_bytes{std::move(bytes)},
                              [](accepted) { return result<void>(); }, {});
}

answer<v1::Layout> actor_client::finish_write() {
  return call<v1::Layout, v1::Layout>(writer_, with_->object_timeout, finish_object{},
                                      [](const v1::Layout& layout) { return layout; }, {});
}

answer<void> actor_client::open_read(v1::Layout layout, std::uint64_t offset,
                                     std::uint64_t length) {
  replace(reader_, {});
  at_hand_ = nullptr;
  // A read at hand counts as a client's use of the page, which keeps it on a fast disk.
  if (!read_hint.background() && take_at_hand(layout, offset, length))
    return coro::ready(result<void>());
  return call<void, object_reader_actor>(
      with_->coordinator, with_->object_timeout,
      dunlin::open_read{std::move(layout), offset, length, trace_id_, read_hint},
      [this](const object_reader_actor& reader) {
        replace(reader_, reader);
        return result<void>();
      },
      {});
}

answer<buffer> actor_client::next(std::size_t size) {
  if (at_hand_) return coro::ready(result<buffer>(next_at_hand(size)));
  patience_.moved(size);
  return call<buffer, object_bytes>(reader_, with_->object_timeout, next_bytes{size},
                                    [](const object_bytes& piece) { return piece.bytes; }, {});
}

coro::task<result<byte_chain>> actor_client::next_chain(std::size_t size) {
  if (at_hand_) co_return byte_chain(next_at_hand(size));
  patience_.moved(size);
  auto reading = call<byte_chain, object_bytes>(
      reader_, with_->object_timeout, next_bytes{size, true},
      [](const object_bytes& piece) { return piece.bytes ? byte_chain(piece.bytes) : piece.chain; },
      {});
  co_return co_await reading;
}

std::unique_ptr<cluster_client> actor_client::another_reader() const {
  auto made = std::make_unique<actor_client>(actor_, with_, trace_id_, turned_, read_hint);
  made->patience_ = patience_;
  return made;
}

coro::async<bool> actor_client::pause(std::chrono::milliseconds span) {
  return coro::async<bool>{[this, span](auto done) {
    call_later(actor_, span, [done, turned = turned_] {
      done(true);
      turned();
    });
  }};
}

std::vector<std::string> actor_client::cuts_of(const std::string& bucket_id) const {
  std::vector<std::string> keys;
  if (const auto map = with_->map ? with_->map->get() : nullptr)
    for (const auto& one : map->partitions())
      if (one.from().size() > bucket_id.size() && one.from().starts_with(bucket_id))
        keys.push_back(one.from().substr(bucket_id.size()));
  return keys;
}

near_cache_actor actor_client::cache(std::string_view type) const {
  const auto found = with_->caches.find(type);
  return found == with_->caches.end() ? near_cache_actor() : found->second;
}

bool actor_client::take_at_hand(const v1::Layout& layout, std::uint64_t offset,
                                std::uint64_t length) {
  const auto began = hop_time(actor_);
  at_hand_ = with_->at_hand ? with_->at_hand(layout, offset, length) : nullptr;
  if (!at_hand_) return false;
  DUNLIN_REACHED("gateway.range_at_hand");
  if (!with_->hops) return true;
  auto read = hop_since({hop::kind::page, "read"}, began);
  read.peer = with_->node;
  with_->hops->add(std::move(read));
  return true;
}

buffer actor_client::next_at_hand(std::size_t size) {
  const auto all = at_hand_;
  at_hand_ = std::make_shared<const std::string>(all->substr(std::min(size, all->size())));
  return at_hand_->empty() ? all : std::make_shared<const std::string>(all->substr(0, size));
}

hop actor_client::hop_since(const call_name& name, std::chrono::nanoseconds began) const {
  return {.key = request_key(trace_id_),
          .is = name.is,
          .what = name.what,
          .began = began,
          .ended = hop_time(actor_)};
}

void actor_client::count_query(std::string_view type) const {
  if (with_->on_query && !type.empty()) with_->on_query(type);
}

}  // namespace dunlin::cluster_io
