namespace Quorate.Checks;

/// <summary>One case of <see cref="Ordinary"/> on one build.</summary>
internal interface IOrdinaryRun
{
    /// <summary>The heading of its column.</summary>
    string Name { get; }

    OrderedDictionary<string, double> Figures { get; }

    RunCost Cost { get; }

    /// <summary>Whether it has found no problem.</summary>
    bool IsQuiet { get; }

    Task RunAsync();
}
