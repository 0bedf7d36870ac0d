namespace Quorate.Checks;

/// <summary>A subcommand. One that starts nodes accepts <c>--build</c> and <c>--port-base</c>.</summary>
internal sealed record Command(string Name, Func<CheckContext, ICheck> Create, string Summary, bool StartsNodes = true);
