require "sidekiq"

Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::WARN

# Record stores its result in a hash.
class Record
  include Sidekiq::Worker

  def perform(hash, number)
    Sidekiq.redis { |redis| redis.hset(hash, number, number + 1) }
  end
end
