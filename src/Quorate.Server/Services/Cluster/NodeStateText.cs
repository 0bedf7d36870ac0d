using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>The names of node states in status responses, which other nodes also parse.</summary>
internal static class NodeStateText
{
    private static readonly (NodeState State, string Word)[] Words =
    [
        (NodeState.Member, "member"),
        (NodeState.Unconfigured, "unconfigured"),
        (NodeState.Alone, "alone"),
        (NodeState.AloneWithData, "alone_with_data"),
        (NodeState.Removed, "removed"),
        (NodeState.Starting, "starting"),
        (NodeState.FirstStart, "first_start"),
        (NodeState.WentBack, "went_back"),
    ];

    public static string Of(NodeState state) => Array.Find(Words, pair => pair.State == state).Word;

    /// <summary>Parses a state's name. Returns false for an unknown one, such as from a later version.</summary>
    public static bool TryParse(string? word, out NodeState state)
    {
        var at = Array.FindIndex(Words, pair => pair.Word == word);
        state = at < 0 ? default : Words[at].State;
        return at >= 0;
    }
}
