using Quorate.Cli.Serve;
using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Spellings;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>Parses the arguments and environment of <c>serve</c> without starting a process.</summary>
internal sealed record StartLineRun(ServeSettings Settings, IReadOnlyList<string> Faults)
{
    public const string HostName = "box";

    /// <summary>Asserts that there is exactly one error, and returns it.</summary>
    public string Fault => Assert.Single(Faults);

    /// <summary>Parses a command line whose arguments are separated by spaces.</summary>
    public static StartLineRun Of(string line, params (string Variable, string Value)[] environment) =>
        Of(line, HostName, environment);

    /// <summary>Parses a command line with the given host name, or without a resolvable one.</summary>
    public static StartLineRun Of(
        string line, string? hostName, params (string Variable, string Value)[] environment)
    {
        var words = ServeArguments.Normalize(["serve", .. CommandWords.Split(line)]);
        var flags = words.Skip(1).Where(word => word.StartsWith("--", StringComparison.Ordinal))
            .Select(word => word[2..].Split('=', 2))
            .ToDictionary(parts => parts[0], parts => parts.ElementAtOrDefault(1) ?? "");
        var directory = words.Skip(1).SingleOrDefault(word => word is not ("" or ['-', '-', ..]));
        var start = new ServeStart(
            name => environment.FirstOrDefault(pair => pair.Variable == name).Value, () => hostName)
        {
            VariableNames = [.. environment.Select(pair => pair.Variable)],
        };
        var settings = start.Read(new GivenFlags(name => flags.GetValueOrDefault(name), directory), out var faults);
        Assert.All(flags.Keys, name => Assert.Contains(ServeStart.AllFlags, flag => flag.Name == name));
        return new StartLineRun(settings, faults);
    }
}
