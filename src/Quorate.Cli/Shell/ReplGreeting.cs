namespace Quorate.Cli.Shell;

/// <summary>The banner of an interactive shell.</summary>
/// <param name="Where">Describes the node that the shell is connected to.</param>
/// <param name="Leaving">Describes what quitting does.</param>
internal sealed record ReplGreeting(string Where, string Leaving);
