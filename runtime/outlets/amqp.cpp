// AMQP 0-9-1 with publisher confirms, through librabbitmq.
#include "runtime/outlets/session.hpp"

#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/ssl_socket.h>
#include <rabbitmq-c/tcp_socket.h>
#else
#include <amqp.h>
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#endif
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <utility>

namespace dunlin::outlets {
namespace {

constexpr amqp_channel_t only_channel = 1;
constexpr int consumed_bytes_max = 8 << 20;

amqp_bytes_t amqp_text(std::string_view text) {
  return {text.size(),
          const_cast<char*>(text.data())};  // NOLINT(cppcoreguidelines-pro-type-const-cast)
}
std::string text_of(amqp_bytes_t bytes) {
  return {static_cast<const char*>(bytes.bytes), bytes.len};
}

void check_status(int status) {
  if (status != AMQP_STATUS_OK) throw std::runtime_error(amqp_error_string2(status));
}

template <class Method>
const Method& decoded(const amqp_method_t& method) {
  return *static_cast<const Method*>(method.decoded);
}

void check_open(const amqp_method_t& method) {
  switch (method.id) {
    case AMQP_CONNECTION_CLOSE_METHOD:
      throw std::runtime_error(text_of(decoded<amqp_connection_close_t>(method).reply_text));
    case AMQP_CHANNEL_CLOSE_METHOD:
      throw std::runtime_error(text_of(decoded<amqp_channel_close_t>(method).reply_text));
    case AMQP_BASIC_CANCEL_METHOD:
      throw std::runtime_error("the broker has deleted the node's queue");
    default: return;
  }
}

void check_reply(const amqp_rpc_reply_t& reply) {
  if (reply.reply_type == AMQP_RESPONSE_NORMAL) return;
  check_open(reply.reply);
  throw std::runtime_error(amqp_error_string2(reply.library_error));
}

class amqp_session final : public session {
public:
  explicit amqp_session(const session_setup& with) : with_(with) {
    dial();
    log_in();
    amqp_channel_open(get(), only_channel);
    check_call();
    amqp_confirm_select(get(), only_channel);
    check_call();
    if (with.take) subscribe();
  }

  void send(std::uint64_t tag, const message& what) override {
    if (!blocked_.empty()) return with_.settle(tag, {verdict::later, blocked_});
    const auto is_durable = what.time_to_live.count() == 0;
    const auto life = std::to_string(what.time_to_live.count());
    amqp_basic_properties_t properties{};
    properties._flags = AMQP_BASIC_CONTENT_TYPE_FLAG | AMQP_BASIC_MESSAGE_ID_FLAG |
                        (is_durable ? AMQP_BASIC_DELIVERY_MODE_FLAG : AMQP_BASIC_EXPIRATION_FLAG);
    properties.content_type = amqp_text(what.content_type);
    properties.message_id = amqp_text(what.id);
    properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
    properties.expiration = amqp_text(life);
    unconfirmed_[++published_] = {tag, what.id};
    check_status(amqp_basic_publish(get(), only_channel, amqp_text(with_.target.exchange),
                                    amqp_text(what.topic), is_durable ? 1 : 0, 0, &properties,
                                    amqp_text(what.body)));
  }

  /// The library sends and checks heartbeats while it looks for a frame.
  void serve() override {
    amqp_frame_t frame{};
    timeval at_once{};
    const auto status = amqp_simple_wait_frame_noblock(get(), &frame, &at_once);
    if (status == AMQP_STATUS_TIMEOUT) return with_.wait_for(amqp_get_sockfd(get()));
    check_status(status);
    if (frame.frame_type == AMQP_FRAME_METHOD) take_method(frame.payload.method);
    if (frame.frame_type == AMQP_FRAME_HEADER)
      take_header(frame.payload.properties.body_size, frame.payload.properties.decoded);
    if (frame.frame_type == AMQP_FRAME_BODY && body_bytes_ > 0) {
      body_ += text_of(frame.payload.body_fragment);
      if (body_.size() >= body_bytes_) with_.take(std::exchange(body_, {}));
    }
    amqp_maybe_release_buffers(get());
  }

private:
  struct publication {
    std::uint64_t tag = 0;
    std::string id;
  };

  amqp_connection_state_t get() const { return connection_.get(); }
  void check_call() const { check_reply(amqp_get_rpc_reply(get())); }

  void dial() {
    const auto& target = with_.target;
    auto* line = target.secure ? amqp_ssl_socket_new(get()) : amqp_tcp_socket_new(get());
    if (!line || (target.secure &&
                  amqp_ssl_socket_set_cacert(line, with_.authorities().c_str()) != AMQP_STATUS_OK))
      throw std::runtime_error(with_.authorities() + " cannot be read");
    if (!target.certificate_file.empty() &&
        amqp_ssl_socket_set_key(line, target.certificate_file.c_str(), target.key_file.c_str()) !=
            AMQP_STATUS_OK)
      throw std::runtime_error(target.certificate_file + " cannot be used");
    timeval limit{connect_seconds, 0};
    int status = AMQP_STATUS_SOCKET_ERROR;
    for (const auto& host : with_.hosts())
      if (status != AMQP_STATUS_OK)
        status = amqp_socket_open_noblock(line, host.c_str(), target.at.port, &limit);
    if (status == AMQP_STATUS_SOCKET_ERROR)
      throw std::runtime_error("the broker cannot be reached");
    check_status(status);
    amqp_set_handshake_timeout(get(), &limit);
    amqp_set_rpc_timeout(get(), &limit);
    // The library writes without a timeout, and a broker that is short of memory stops reading.
    setsockopt(amqp_get_sockfd(get()), IPPROTO_TCP, TCP_USER_TIMEOUT, &attempt_ms,
               sizeof(attempt_ms));
  }

  void log_in() {
    const amqp_field_value_t yes{AMQP_FIELD_KIND_BOOLEAN, {.boolean = 1}};
    std::array<amqp_table_entry_t, 2> known{
        {{amqp_text("connection.blocked"), yes}, {amqp_text("consumer_cancel_notify"), yes}}};
    amqp_table_entry_t capabilities{
        amqp_text("capabilities"),
        {AMQP_FIELD_KIND_TABLE, {.table = {known.size(), known.data()}}}};
    const amqp_table_t properties{1, &capabilities};
    const auto& user = with_.target.user;
    // Without a user, the broker takes the name from the certificate. The library needs some text.
    const auto is_external = user.empty() && !with_.target.certificate_file.empty();
    const auto* const nobody = is_external ? "dunlin" : "guest";
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-vararg)
    check_reply(amqp_login_with_properties(
        get(), with_.virtual_host().c_str(), only_channel, AMQP_DEFAULT_FRAME_SIZE,
        heartbeat_seconds, &properties,
        is_external ? AMQP_SASL_METHOD_EXTERNAL : AMQP_SASL_METHOD_PLAIN,
        user.empty() ? nobody : user.c_str(), user.empty() ? nobody : with_.given.secret.c_str()));
  }

  /// The queue is exclusive and bounded, so a node that is gone or slow leaves nothing behind.
  void subscribe() {
    amqp_table_entry_t bound{amqp_text("x-max-length-bytes"),
                             {AMQP_FIELD_KIND_I32, {.i32 = consumed_bytes_max}}};
    const auto* made =
        amqp_queue_declare(get(), only_channel, amqp_empty_bytes, 0, 0, 1, 1, {1, &bound});
    check_call();
    const auto queue = text_of(made->queue);
    for (const auto& topic : with_.consumed) {
      amqp_queue_bind(get(), only_channel, amqp_text(queue), amqp_text(with_.target.exchange),
                      amqp_text(topic), amqp_empty_table);
      check_call();
    }
    amqp_basic_consume(get(), only_channel, amqp_text(queue), amqp_empty_bytes, 0, 1, 1,
                       amqp_empty_table);
    check_call();
  }

  void take_method(const amqp_method_t& method) {
    check_open(method);
    if (method.id == AMQP_BASIC_RETURN_METHOD || method.id == AMQP_BASIC_DELIVER_METHOD)
      is_returned_ = method.id == AMQP_BASIC_RETURN_METHOD;
    if (method.id == AMQP_BASIC_ACK_METHOD) confirm(decoded<amqp_basic_ack_t>(method), {});
    if (method.id == AMQP_BASIC_NACK_METHOD)
      confirm(decoded<amqp_basic_nack_t>(method),
              {verdict::later, "the broker rejects messages: is a queue full?"});
    if (method.id == AMQP_CONNECTION_UNBLOCKED_METHOD) blocked_.clear();
    if (method.id != AMQP_CONNECTION_BLOCKED_METHOD) return;
    // The connection stays, because a blocked broker would not notice that it is closed.
    blocked_ = "the broker blocks publishers: " +
               text_of(decoded<amqp_connection_blocked_t>(method).reason);
    confirm(amqp_basic_ack_t{published_, 1}, {verdict::later, blocked_});
  }

  /// The broker also confirms a message that reaches no queue, but returns it first.
  void take_header(std::uint64_t body_bytes, const void* properties) {
    body_.clear();
    body_bytes_ = !is_returned_ && with_.take && body_bytes <= consumed_bytes_max ? body_bytes : 0;
    if (!is_returned_) return;
    const auto& said = *static_cast<const amqp_basic_properties_t*>(properties);
    for (const auto& [number, one] : unconfirmed_)
      if ((said._flags & AMQP_BASIC_MESSAGE_ID_FLAG) == 0 || one.id == text_of(said.message_id))
        with_.settle(one.tag, {verdict::later, "no queue is bound to its exchange and topic"});
  }

  template <class Answer>
  void confirm(const Answer& answer, const outcome& said) {
    auto one = answer.multiple != 0 ? unconfirmed_.begin() : unconfirmed_.find(answer.delivery_tag);
    for (; one != unconfirmed_.end() && one->first <= answer.delivery_tag;
         one = unconfirmed_.erase(one))
      with_.settle(one->second.tag, said);
  }

  const session_setup& with_;
  owned<amqp_connection_state_t_, amqp_destroy_connection> connection_{amqp_new_connection()};
  std::map<std::uint64_t, publication> unconfirmed_;
  std::uint64_t published_ = 0, body_bytes_ = 0;
  std::string blocked_, body_;
  bool is_returned_ = false;  ///< the content that follows is a message of our own
};

}  // namespace

std::unique_ptr<session> open_amqp(const session_setup& with) {
  return std::make_unique<amqp_session>(with);
}

}  // namespace dunlin::outlets
