using SelfPrompt.Agent.Hosting;

return await AgentProgram.Service.RunAsync(args);
