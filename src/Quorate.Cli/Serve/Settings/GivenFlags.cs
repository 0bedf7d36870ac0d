using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>The command line of <c>serve</c>: each flag's text, and the positional directory argument.</summary>
internal sealed class GivenFlags(Func<string, string?> flag, string? directory)
{
    /// <summary>The positional directory argument, if any.</summary>
    public string? Directory => directory;

    /// <summary>A flag's value; null if it was not given.</summary>
    public RawSetting? Find(ServeFlag one) =>
        flag(one.Name) is { } text ? new RawSetting(text, one.Written) : null;

    /// <summary>The first of these flags that is on the command line.</summary>
    public ServeFlag? FirstOf(IEnumerable<ServeFlag> flags) => flags.FirstOrDefault(one => flag(one.Name) is not null);
}
