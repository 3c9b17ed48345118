# Lets pcsd-ruby load compiled code, as Python does from .pyc files. RUBYOPT in the unit's drop-in loads this file.
#
# Ruby asks InstructionSequence.load_iseq for each file that it loads, and compiles the source if the answer is nil
# (rb_iseq_load_iseq() in iseq.c). An entry is valid for one version of Ruby, and one size and time of its source.
# Only fill_caches.py writes entries, so a power failure cannot leave a partial one.
class << RubyVM::InstructionSequence
  DIRECTORY = "/usr/lib/labctl/cache/ruby-#{RUBY_VERSION}-#{RUBY_REVISION}"
  FILLING = ENV.key?("LABCTL_FILL_CACHE")

  def load_iseq(path)
    source = File.stat(path)
    entry = "#{DIRECTORY}/#{path.tr('/', '%')}-#{source.size}-#{source.mtime.to_i}"
    return load_from_binary(File.binread(entry)) unless FILLING

    Dir.mkdir(DIRECTORY) unless Dir.exist?(DIRECTORY)
    File.binwrite(entry, compile_file(path).to_binary)
    nil
  rescue StandardError, SyntaxError
    nil
  end
end

# The unit disables RubyGems only so that it, too, comes from the cache. Child processes start as usual.
ENV.delete("RUBYOPT")
require "rubygems"
