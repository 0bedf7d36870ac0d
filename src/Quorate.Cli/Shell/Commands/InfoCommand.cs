using System.CommandLine;
using Quorate.Cli.Parsing;
using Quorate.Cli.Text;

namespace Quorate.Cli.Shell.Commands;

/// <summary>
/// The <c>info</c> command, which shows the shell's settings, watches and locks. Its first lines use the same labels as
/// Permazen's shell.
/// </summary>
internal sealed class InfoCommand : ReplCommand
{
    /// <inheritdoc/>
    public override Command Syntax { get; } = new("info", "Show this shell's settings, watches and locks.");

    /// <inheritdoc/>
    public override string Details => "Does not contact the cluster.";

    /// <inheritdoc/>
    public override Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var settings = session.Settings;
        Line("Database", $"Quorate at {string.Join(", ", session.Call.Options.Endpoints)}");
        Line("Session Mode", settings.IsKvMode ? "KEY_VALUE" : "TEXT");
        Line("Access", settings.IsReadOnly ? "Read-Only" : "Read/Write");
        Line("Verbose Mode", settings.ShowsStacks ? "true" : "false");
        Line("Transaction", session.Transactions.Current is { Basis: { } basis } open
            ? $"{IsolationNames.Of(basis.Isolation)} at revision {basis.Revision}, "
                + Plural.Of(open.WriteCount, "write")
            : "");
        Line("Watches", string.Join(", ", session.Watches.Running.Select(one => session.Notation.WordOf(one.Keys))));
        Line("Locks", string.Join(", ", session.Locks.Held.Select(session.Notation.WordOf)));
        return Task.CompletedTask;

        void Line(string label, string value) => session.Out.WriteLine($"{label,14}: {(value is "" ? "none" : value)}");
    }
}
