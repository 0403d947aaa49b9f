using ServiceDefaults;

namespace SelfPrompt.Agent.Hosting;

/// <summary>The service that this program runs. <c>mesh serve</c> runs it too.</summary>
public static class AgentProgram
{
    public static Service Service => new(AgentServices.AddSelfPrompt, AgentServices.MapSelfPrompt);
}
