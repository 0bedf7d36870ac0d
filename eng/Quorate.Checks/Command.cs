namespace Quorate.Checks;

/// <summary>A subcommand. <c>PortBase</c> is its default first port, or 0 if it starts no nodes.</summary>
internal sealed record Command(string Name, int PortBase, Func<CheckContext, ICheck> Create, string Summary);
