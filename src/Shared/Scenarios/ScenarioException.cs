namespace Shared;

/// <summary>A scenario has a command that is invalid or impossible at that point, or it exceeds a limit.</summary>
internal sealed class ScenarioException(string message) : Exception(message);
